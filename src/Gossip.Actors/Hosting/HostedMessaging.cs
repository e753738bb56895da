using System.Runtime.CompilerServices;
using Gossip.Actors.Api.Adapters;
using Gossip.Actors.Api.Packages;
using Microsoft.Extensions.Hosting;

namespace Gossip.Actors.Hosting;

/// <summary>
/// The publisher, subscriber and requester that services get. It exists before the node does. A
/// call that the host's shutdown interrupts is canceled, which the host does not log as a failure.
/// </summary>
internal sealed class HostedMessaging(
    HostedGossip hosted, SubscriberDrain drain, IHostApplicationLifetime? host)
    : IGossipPublisher, IGossipSubscriber, IGossipRequester, ICausalityReader, INodeSource
{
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

    public Task DeclareLimitsAsync(
        TopicLimits limits, CancellationToken cancellationToken = default) => CallAsync(
        async node =>
        {
            await node.DeclareLimitsAsync(limits, cancellationToken).ConfigureAwait(false);
            return true;
        },
        cancellationToken);

    public Task<TReply> RequestAsync<TRequest, TReply>(
        string topic, TRequest request, GossipRequestOptions? options = null,
        CancellationToken cancellationToken = default)
        where TRequest : notnull
        where TReply : notnull => CallAsync(
        node => node.RequestAsync<TRequest, TReply>(topic, request, options, cancellationToken),
        cancellationToken);

    public Task<CausalOrder> CompareAsync(
        string topic, string firstId, string secondId,
        CancellationToken cancellationToken = default) => CallAsync(
        node => node.CompareAsync(topic, firstId, secondId, cancellationToken), cancellationToken);

    public IAsyncEnumerable<Message<T>> SubscribeAsync<T>(
        string topic, SubscribeOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull => options is { StopAtEnd: true }
        ? ReadToEndAsync<T>(topic, options, cancellationToken)
        : drain.UntilShutdownAsync(
            (node, stop) => node.SubscribeAsync<T>(topic, options, stop), cancellationToken);

    /// <inheritdoc cref="SubscriberDrain.UntilShutdownAsync"/>
    public IAsyncEnumerable<T> UntilShutdownAsync<T>(
        Func<CancellationToken, IAsyncEnumerable<T>> open, CancellationToken stop) =>
        drain.UntilShutdownAsync((_, either) => open(either), stop);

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
        catch (GossipException e)
            when (e.Code == GossipErrorCodes.NoStore && HostInspection.IsActive && host is not null)
        {
            await StandInNode.DelayRefusalAsync(host, stop).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Goes on during the shutdown, and fails if the node stops before the end.</summary>
    private async IAsyncEnumerable<Message<T>> ReadToEndAsync<T>(
        string topic, SubscribeOptions options, [EnumeratorCancellation] CancellationToken stop)
        where T : notnull
    {
        var node = await hosted.StartAsync(stop).ConfigureAwait(false);
        await foreach (var message in
            node.SubscribeAsync<T>(topic, options, stop).ConfigureAwait(false))
        {
            yield return message;
        }
    }

    private bool IsShutdown(GossipException e) =>
        e.Code == GossipErrorCodes.Stopped && IsShuttingDown;

    private OperationCanceledException Canceled(GossipException e) => new(
        "The application is shutting down, and its node has stopped.",
        e,
        host!.ApplicationStopping);
}
