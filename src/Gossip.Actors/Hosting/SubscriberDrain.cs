using System.Runtime.CompilerServices;
using Gossip.Actors.Api.Packages;
using Microsoft.Extensions.Hosting;

namespace Gossip.Actors.Hosting;

/// <summary>
/// Ends the subscriptions and watches of services when the application begins to stop, because a
/// web server waits for the requests that stream them. An application's actor system also waits for
/// the readers, so that each can acknowledge its current message: the host stops a service that was
/// registered before <c>AddAkka</c> only after that system.
/// </summary>
#pragma warning disable CA1001 // A source without a timer or a wait handle holds no resources.
internal sealed class SubscriberDrain
#pragma warning restore CA1001
{
    /// <summary>Keeps a service that subscribes again in a loop from spinning.</summary>
    private static readonly TimeSpan LateReaderPause = TimeSpan.FromSeconds(1);

    private readonly HostedGossip _hosted;
    private readonly CancellationTokenSource _begun = new();
    private readonly Lock _gate = new();
    private readonly HashSet<Task> _readers = [];
    private bool _isRegistered;

    /// <summary>The node's clock, once a reader has reached the node.</summary>
    private volatile TimeProvider _time;

    public SubscriberDrain(
        HostedGossip hosted, IServiceProvider services, IHostApplicationLifetime? host = null)
    {
        _hosted = hosted;
        _time = Clocks.Of(services);

        // The code that follows a reader's loop must not run on the thread that stops the host.
        host?.ApplicationStopping.Register(() => _ = _begun.CancelAsync());
    }

    private bool HasBegun => _begun.IsCancellationRequested;

    /// <summary>
    /// Reads an endless sequence, and ends it without an exception when the shutdown begins. A
    /// finite sequence must not be read in this way, because it would look complete.
    /// </summary>
    /// <param name="open">Opens the sequence, with a token that the shutdown also cancels.</param>
    /// <param name="stop">The caller's token.</param>
    public async IAsyncEnumerable<T> UntilShutdownAsync<T>(
        Func<GossipNode, CancellationToken, IAsyncEnumerable<T>> open,
        [EnumeratorCancellation] CancellationToken stop)
    {
        if (HasBegun)
        {
            stop.ThrowIfCancellationRequested();
            var time = _time;
            var pause = Task.Delay(LateReaderPause, time, stop);
            await Clocks.WaitInShutdownAsync(pause, LateReaderPause, time).ConfigureAwait(false);
            yield break;
        }

        using var reader = new Reader(this, stop);
        if (await StartNodeAsync(reader.Token).ConfigureAwait(false) is not { } node)
        {
            yield break;
        }

        var items = open(node, reader.Token).GetAsyncEnumerator(reader.Token);
        await using (items.ConfigureAwait(false))
        {
            while (await MoveNextAsync(items).ConfigureAwait(false))
            {
                yield return items.Current;
            }
        }
    }

    /// <summary>Returns null if the shutdown begins first.</summary>
    private async Task<GossipNode?> StartNodeAsync(CancellationToken stop)
    {
        try
        {
            var node = await _hosted.StartAsync(stop).ConfigureAwait(false);
            _time = node.Time;
            JoinShutdownOf(node);
            return node;
        }
        catch (Exception e) when (IsShutdown(e))
        {
            return null;
        }
    }

    private async ValueTask<bool> MoveNextAsync<T>(IAsyncEnumerator<T> items)
    {
        try
        {
            return !HasBegun && await items.MoveNextAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (IsShutdown(e))
        {
            return false;
        }
    }

    private bool IsShutdown(Exception e) => HasBegun
        && e is OperationCanceledException or GossipException { Code: GossipErrorCodes.Stopped };

    private void JoinShutdownOf(GossipNode node)
    {
        lock (_gate)
        {
            if (!_isRegistered)
            {
                AkkaShutdown.AddDrain(node.System, node.Time, "gossip-subscribers", DrainAsync);
            }

            _isRegistered = true;
        }
    }

    private async Task DrainAsync()
    {
        await _begun.CancelAsync().ConfigureAwait(false);
        Task ended;
        lock (_gate)
        {
            ended = Task.WhenAll(_readers);
        }

        await ended.ConfigureAwait(false);
    }

    /// <summary>One sequence. Its token is canceled by its caller or by the drain.</summary>
    private sealed class Reader : IDisposable
    {
        private readonly SubscriberDrain _drain;
        private readonly CancellationTokenSource _either;
        private readonly TaskCompletionSource _ended =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Reader(SubscriberDrain drain, CancellationToken caller)
        {
            _drain = drain;
            _either = CancellationTokenSource.CreateLinkedTokenSource(caller, drain._begun.Token);
            lock (drain._gate)
            {
                drain._readers.Add(_ended.Task);
            }
        }

        public CancellationToken Token => _either.Token;

        public void Dispose()
        {
            lock (_drain._gate)
            {
                _drain._readers.Remove(_ended.Task);
            }

            _either.Dispose();
            _ended.TrySetResult();
        }
    }
}
