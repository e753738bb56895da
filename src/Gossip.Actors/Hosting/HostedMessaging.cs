using System.Runtime.CompilerServices;
using Gossip.Actors.Adapters;
using Microsoft.Extensions.Hosting;

namespace Gossip.Actors.Hosting;

/// <summary>
/// The publisher and subscriber that services get. It exists before the node does, and a call that
/// the host's shutdown interrupts is canceled, which the host does not log as a failure.
/// </summary>
internal sealed class HostedMessaging(HostedGossip hosted, IHostApplicationLifetime? host)
    : IGossipPublisher, IGossipSubscriber, INodeSource
{
    private readonly SubscriberDrain _drain = new();

    public bool IsShuttingDown => host is { ApplicationStopping.IsCancellationRequested: true };

    public Task<GossipNode> WaitForNodeAsync() => hosted.NodeAsync(CancellationToken.None);

    public Task<PublishReceipt> PublishAsync<T>(
        string topic, T message, PublishOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull => CallAsync(
        node => node.PublishAsync(topic, message, options, cancellationToken), cancellationToken);

    public Task<IReadOnlyList<PublishReceipt>> PublishManyAsync<T>(
        string topic, IEnumerable<T> messages, PublishOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull => CallAsync(
        node => node.PublishManyAsync(topic, messages, options, cancellationToken),
        cancellationToken);

    public Task<IReadOnlyList<PublishReceipt>> PublishBatchAsync(
        string topic, IEnumerable<OutgoingMessage> messages, PublishOptions? options = null,
        CancellationToken cancellationToken = default) => CallAsync(
        node => node.PublishBatchAsync(topic, messages, options, cancellationToken),
        cancellationToken);

    public Task<bool> CancelDelayedAsync(
        string topic, string messageId, CancellationToken cancellationToken = default) => CallAsync(
        node => node.CancelDelayedAsync(topic, messageId, cancellationToken), cancellationToken);

    public async IAsyncEnumerable<Message<T>> SubscribeAsync<T>(
        string topic, SubscribeOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
        where T : notnull
    {
        var node = await hosted.StartAsync(cancellationToken).ConfigureAwait(false);
        using var reader = _drain.Enter(node, cancellationToken);
        var messages = node.SubscribeAsync<T>(topic, options, reader.Token)
            .GetAsyncEnumerator(reader.Token);
        await using (messages.ConfigureAwait(false))
        {
            while (await MoveNextAsync(messages).ConfigureAwait(false))
            {
                yield return messages.Current;
            }
        }
    }

    public async Task<T> CallAsync<T>(Func<GossipNode, Task<T>> call, CancellationToken stop)
    {
        try
        {
            var node = await hosted.StartAsync(stop).ConfigureAwait(false);
            return await call(node).ConfigureAwait(false);
        }
        catch (GossipException e) when (IsShutdown(e))
        {
            throw Canceled(e);
        }
    }

    private async ValueTask<bool> MoveNextAsync<T>(IAsyncEnumerator<T> messages)
    {
        try
        {
            return !_drain.HasBegun && await messages.MoveNextAsync().ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_drain.HasBegun)
        {
            return false;
        }
    }

    private bool IsShutdown(GossipException e) =>
        e.Code == GossipErrorCodes.Stopped && IsShuttingDown;

    private OperationCanceledException Canceled(GossipException e) => new(
        "The application is shutting down, and its node has stopped.",
        e,
        host!.ApplicationStopping);
}
