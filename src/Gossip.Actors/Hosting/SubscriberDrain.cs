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
    /// <summary>Less than the 5 seconds after which Akka logs that the phase timed out.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(4);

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
                CoordinatedShutdown.Get(node.System).AddTask(
                    CoordinatedShutdown.PhaseServiceRequestsDone,
                    "gossip-subscribers",
                    () => DrainAsync(node.Time));
            }

            _isRegistered = true;
            var reader = new Reader(this, cancellationToken);
            _readers.Add(reader);
            return reader;
        }
    }

    private async Task<Done> DrainAsync(TimeProvider time)
    {
        await _begun.CancelAsync().ConfigureAwait(false);
        Task ended;
        lock (_gate)
        {
            ended = Task.WhenAll(_readers.Select(reader => reader.Ended));
        }

        await ended.WaitAsync(WaitMax, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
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
