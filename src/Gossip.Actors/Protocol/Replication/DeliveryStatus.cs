using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// Status of a topic for users: how far it is delivered, what waits, and which logs are closed or
/// have lost slots, as they are stored.
/// </summary>
internal sealed class DeliveryStatus
{
    /// <summary>Logs with lost slots that are shown at most.</summary>
    private const int LostMax = 100;

    private readonly TopicState _topic;
    private readonly Delivery _delivery;
    private readonly GossipOptions _options;

    /// <summary>The logs of a memory topic of which something was delivered.</summary>
    private readonly HashSet<LogId> _begun = [];

    private readonly SortedDictionary<LogId, IntervalSet> _givenUp = [];

    private ImmutableArray<LogClosure> _closures = [];
    private ImmutableArray<Dot> _revoked = [];
    private ImmutableArray<LostView> _lost = [];
    private long? _told;

    /// <inheritdoc cref="StatusView.Delivery.Missing"/>
    private ImmutableDictionary<LogId, IntervalSet> _missing = [];
    private ImmutableDictionary<LogId, IntervalSet> _missingTold = [];

    /// <inheritdoc cref="RememberedLogs.Beginnings"/>
    private ImmutableDictionary<LogId, long> _beginnings = [];
    private RememberedLogs? _rememberedTold;

    public DeliveryStatus(
        TopicState topic, Delivery delivery, GossipOptions options, IEnumerable<LogRecord> stored)
    {
        (_topic, _delivery, _options) = (topic, delivery, options);
        Take([.. stored.OrderBy(log => log.Log)]);
    }

    private TimeSpan? MemoryPeriod =>
        _topic.Name.IsInMemory ? MemoryLimits.Of(_topic, _options).Period : null;

    /// <summary>Takes logs as they are stored now.</summary>
    public void Take(ImmutableArray<LogRecord> stored)
    {
        var isLostChanged = false;
        foreach (var log in stored)
        {
            var missing = log is { Floor: 1, Lost.IsEmpty: true }
                ? IntervalSet.Empty
                : IntervalSet.UpTo(log.Floor - 1).Union(log.Lost);
            _missing = !missing.IsEmpty ? _missing.SetItem(log.Log, missing)
                : _missing.IsEmpty ? _missing
                : _missing.Remove(log.Log);
            isLostChanged |= UpdateGivenUp(log);
            if (_topic.Name.IsInMemory && !_begun.Contains(log.Log))
            {
                NoteBeginning(log, missing);
            }
        }

        _closures = LogLists.Update(_closures, closure => closure.Log, stored, ClosuresOf);
        _revoked = LogLists.Update(_revoked, cut => cut.Log, stored, RevocationsOf);
        if (isLostChanged)
        {
            _lost = [.. _givenUp.Take(LostMax).Select(log => new LostView(log.Key, log.Value))];
        }
    }

    /// <summary>Removes logs that a memory topic no longer remembers.</summary>
    public void Forget(IReadOnlyCollection<LogId> logs)
    {
        Take([.. logs.Order().Select(log => new LogRecord { Log = log })]);
        _beginnings = _beginnings.RemoveRange(logs);
        _begun.ExceptWith(logs);
    }

    /// <summary>Tells readers the last position if it is new, and shows the status.</summary>
    public void Show(Outbox outbox)
    {
        var period = MemoryPeriod;
        outbox.Add(new Effect.Show(new StatusView.Delivery(
            _topic.Id,
            _delivery.Position,
            _delivery.Past.Clock,
            _delivery.BlockedViews,
            _closures,
            _revoked)
        {
            Lost = _lost,
            Gaps = _delivery.GapViews,
            IsDelivering = _delivery.Headers.IsLoading,
            Missing = _missing,
            MemoryPeriod = period,
        }));
        if (_missing != _missingTold || (period is not null
            && (_beginnings, period) != (_rememberedTold?.Beginnings, _rememberedTold?.Period)))
        {
            TellMissing(outbox);
        }

        // Last: a reader that this wakes finds the closures that belong to its entries.
        if (_told != _delivery.Position)
        {
            Invariant.Holds(
                _topic.IsShared || !(_told > _delivery.Position), "the last position moved back");
            _told = _delivery.Position;
            outbox.Add(new Effect.Delivered(_topic.Id, _delivery.Position));
        }
    }

    /// <summary>Tells consumer groups what they cannot read here, if there ever was any.</summary>
    public void TellMissing(Outbox outbox)
    {
        _rememberedTold = MemoryPeriod is { } period ? new(_beginnings, period) : null;
        if (!_missing.IsEmpty || !_missingTold.IsEmpty || _rememberedTold is not null)
        {
            outbox.Tell(new Signal.SlotsMissing(_topic.Id, _missingTold = _missing)
            {
                Remembered = _rememberedTold,
            });
        }
    }

    private void NoteBeginning(LogRecord log, IntervalSet missing)
    {
        var gone = missing.Contains(1) ? missing[0].Last : 0;
        _beginnings = _beginnings.SetItem(log.Log, gone);
        if (log.Delivered > 0)
        {
            _begun.Add(log.Log);
        }
    }

    /// <summary>Returns whether the slots that are given up in this log have changed.</summary>
    private bool UpdateGivenUp(LogRecord log)
    {
        var slots = GivenUp(log);
        if (slots.IsEmpty)
        {
            return _givenUp.Remove(log.Log);
        }

        var isChanged = !slots.Equals(_givenUp.GetValueOrDefault(log.Log, IntervalSet.Empty));
        _givenUp[log.Log] = slots;
        return isChanged;
    }

    private static LogClosure[] ClosuresOf(LogRecord log) =>
        log.Closure is { } closure ? [closure] : [];

    private static Dot[] RevocationsOf(LogRecord log) =>
        IsRevoked(log) ? [new(log.Log, log.PolicyEnd)] : [];

    private static IntervalSet GivenUp(LogRecord log) => log.Skipped.Last > log.Head
        ? log.Lost.Union(log.Skipped.Within(log.Head + 1, Dot.SeqMax))
        : log.Lost;

    /// <summary>
    /// Whether the policy takes slots away. Not where a proof closes the log at that slot or below;
    /// where it does so above, both are reported, because a fork stays evidence.
    /// </summary>
    private static bool IsRevoked(LogRecord log) =>
        log.PolicyEnd <= Dot.SeqMax && !(log.Closure?.Slot <= log.PolicyEnd);
}
