using System.Collections.Immutable;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Collects the outcomes of fetched messages that are handled one after the other. If one of them
/// is slow, it settles all others meanwhile, so that they do not wait for it. Thread-safe.
/// </summary>
internal sealed class BatchRun
{
    /// <summary>Several times as long as a batch of quick handlers takes.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly LocalWorker _worker;
    private readonly ImmutableArray<GroupDelivery> _batch;
    private readonly ImmutableArray<Settlement>.Builder _unsent;

    /// <summary>A timer also works while a handler blocks its thread.</summary>
    private readonly ITimer? _timer;

    /// <summary>The index of the message that is running.</summary>
    private int _next;

    /// <summary>The messages from this index on are settled.</summary>
    private int _end;

    public BatchRun(LocalWorker worker, ImmutableArray<GroupDelivery> batch, TimeProvider time)
    {
        (_worker, _batch, _end) = (worker, batch, batch.Length);
        _unsent = ImmutableArray.CreateBuilder<Settlement>(batch.Length);
        _timer = batch.Length == 1 ? null : time.CreateTimer(
            static run => ((BatchRun)run!).SettleOthers(), this, Patience,
            Timeout.InfiniteTimeSpan);
    }

    /// <summary>Takes the outcome of the running message. Returns whether the next may run.
    /// </summary>
    public bool Add(Settlement settlement)
    {
        lock (_gate)
        {
            _unsent.Add(settlement);
            return ++_next < _end;
        }
    }

    /// <summary>Settles the outcomes, and returns the messages that have not run.</summary>
    public Task EndAsync()
    {
        _timer?.Dispose();
        lock (_gate)
        {
            return SendAsync(_next);
        }
    }

    private void SettleOthers()
    {
        lock (_gate)
        {
            if (_next < _end)
            {
                _ = SendAsync(_next + 1).ObserveFailure();
            }
        }
    }

    private Task<int> SendAsync(int firstReturned)
    {
        for (var i = firstReturned; i < _end; i++)
        {
            _unsent.Add(new(_batch[i].Token, DeliveryOutcome.Returned));
        }

        _end = firstReturned;
        return _worker.SettleAsync(_unsent.DrainToImmutable());
    }
}
