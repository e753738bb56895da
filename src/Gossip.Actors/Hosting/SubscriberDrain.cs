using Akka;
using Akka.Actor;

namespace Gossip.Actors.Hosting;

/// <summary>
/// Ends the subscriptions of services before their node stops, so that each can finish and
/// acknowledge its current message. A hosted service that was registered before <c>AddAkka</c>
/// needs this, because the host stops it only after the actor system.
/// </summary>
#pragma warning disable CA1001 // A source without a timer or a wait handle holds no resources.
internal sealed class SubscriberDrain
#pragma warning restore CA1001
{
    private const string Phase = CoordinatedShutdown.PhaseServiceRequestsDone;

    /// <summary>The share of the phase's timeout to wait, so that Akka logs no warning.</summary>
    private const double WaitShare = 0.8;

    private readonly CancellationTokenSource _begun = new();
    private readonly Lock _gate = new();
    private readonly HashSet<Reader> _readers = [];
    private bool _isRegistered;

    public bool HasBegun => _begun.IsCancellationRequested;

    /// <summary>Registers a subscription, until the result is disposed of.</summary>
    public Reader Enter(GossipNode node, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (!_isRegistered && !GossipSetup.Get(node.System).IsOwn)
            {
                var shutdown = CoordinatedShutdown.Get(node.System);
                var waitMax = shutdown.Timeout(Phase) * WaitShare;
                shutdown.AddTask(Phase, "gossip-subscribers", () => DrainAsync(waitMax, node.Time));
            }

            _isRegistered = true;
            var reader = new Reader(this, cancellationToken);
            _readers.Add(reader);
            return reader;
        }
    }

    private async Task<Done> DrainAsync(TimeSpan waitMax, TimeProvider time)
    {
        await _begun.CancelAsync().ConfigureAwait(false);
        Task ended;
        lock (_gate)
        {
            ended = Task.WhenAll(_readers.Select(reader => reader.Ended));
        }

        await ended.WaitAsync(waitMax, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return Done.Instance;
    }

    /// <summary>One subscription. Its token is canceled by its caller or by the drain.</summary>
    internal sealed class Reader(SubscriberDrain drain, CancellationToken caller) : IDisposable
    {
        private readonly CancellationTokenSource _either =
            CancellationTokenSource.CreateLinkedTokenSource(caller, drain._begun.Token);

        private readonly TaskCompletionSource _ended =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public CancellationToken Token => _either.Token;

        public Task Ended => _ended.Task;

        public void Dispose()
        {
            lock (drain._gate)
            {
                drain._readers.Remove(this);
            }

            _either.Dispose();
            _ended.TrySetResult();
        }
    }
}
