using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Memory;

/// <summary>
/// Does for a memory topic what a durable one does not need: keeps it within its limits at every
/// commit, forgets empty logs, gives up vanished entries, and tells readers what they have missed.
/// </summary>
internal sealed class MemoryUpkeep(
    TopicState topic, GossipOptions options, Delivery delivery, LocalLogs own, Lanes lanes,
    TopicSync sync)
{
    /// <summary>
    /// A deletion takes time in proportion to all that the topic holds, so each one frees at least
    /// this fraction of the quota or of the retention period.
    /// </summary>
    private const int Steps = 8;

    /// <summary>A smaller change of size is not worth a signal to retention.</summary>
    private const long ReportedBytesMin = 4096;

    private static readonly TimeSpan SweepIntervalMin = TimeSpan.FromMilliseconds(50);

    private readonly MemoryWindow _window = new(topic, delivery);
    private readonly EmptyLogs _empty = new(topic);
    private readonly VanishedSlots _vanished = new(topic, delivery, sync);
    private TimeSpan _timerAt = TimeSpan.MaxValue;
    private TimeSpan _sweptAt;
    private TimeSpan _wroteAt;
    private TimeSpan? _firstPeerAt;
    private long _reportedBytes;

    /// <summary>The entries that the store holds at the start.</summary>
    public ImmutableArray<Entry> Stored { private get; set; } = [];

    public AbsenceWatch Absence { get; } = new(options.Times.IdleTimeout);

    private MemoryLimits Limits => MemoryLimits.Of(topic, options);

    /// <summary>Returns the size to which a quota that was reached is freed.</summary>
    public static long BelowQuota(long bytesMax) => bytesMax - (bytesMax / Steps);

    /// <summary>
    /// Whether pushed entries may have expired on their way. A push tells no age, so they would
    /// spread as new ones, and could even be delivered again. They are fetched instead.
    /// </summary>
    public bool DistrustsPushes(ClockReading now) => Absence.FollowsPause(now);

    /// <summary>Follows every signal of the topic, after its replica has handled it.</summary>
    public void Handle(Signal signal, ClockReading now, Outbox outbox)
    {
        if (Absence.EndsAbsence(signal, Limits.Keep, now))
        {
            delivery.ReportMissed(1);
        }

        switch (signal)
        {
            case Signal.Started:
                Start(now, outbox);
                break;
            case Signal.Subscribed { IsSubscribed: true } peer:
                sync.Starts?.Forget(peer.Did);
                _firstPeerAt ??= now.Elapsed;
                break;
            case Signal.ResendState:
                ReportSize(_window.Bytes, outbox);
                break;
            case Signal.MemoryReclaimed(_, var bytes):
                Shrink(bytes, LimitKind.MemoryBytes, outbox);

                // A report of more than the share would be answered with this signal again.
                ReportSize(Math.Min(bytes, _window.Bytes), outbox);
                break;
            case Signal.MemoryDue when now.Elapsed >= _timerAt:
                _timerAt = TimeSpan.MaxValue;
                RunDueWork(now, outbox);
                break;
        }

        delivery.IsJoining = !(now.Elapsed - _firstPeerAt > options.Times.RoundTimeout);
    }

    /// <summary>Counts a commit. What that deletes goes with the next one.</summary>
    public void Conclude(PendingCommit stored, ClockReading now, Outbox outbox)
    {
        var limits = Limits;
        stored.Advanced.ForEach(_empty.NoteEntry);
        _wroteAt = stored.Publishes.Count > 0 ? now.Elapsed : _wroteAt;
        _window.Add(stored, limits.Keep, now.Elapsed);
        sync.Starts?.NoteCommit(stored, own, now.Elapsed);
        KeepWithinQuota(outbox);
        if (stored.Withdrawn.Count > 0)
        {
            sync.Judge(stored.Withdrawn, now, outbox);
        }

        _vanished.Note(stored.Touched);
        ReportSizeIfChanged(outbox);
        SetTimer(now, outbox);
    }

    private TimeSpan SweepInterval =>
        _window.Bytes == 0 ? Absence.StepInterval
        : new(Math.Min(
            Math.Max(Limits.Keep.Ticks / Steps, SweepIntervalMin.Ticks),
            Absence.StepInterval.Ticks));

    private void Start(ClockReading now, Outbox outbox)
    {
        if (sync.Pulls.History.Needed is { } period)
        {
            sync.Starts = new(_window, Absence, period, options.Times.IdleTimeout);
        }

        _window.AddStored(Stored, now.Elapsed);
        Stored = [];
        KeepWithinQuota(outbox);

        // The actor before this one may have known of a miss, or of an absence, and not told it.
        if (delivery.Position > 0)
        {
            delivery.ReportMissed(1);
        }

        _sweptAt = now.Elapsed;
        SetTimer(now, outbox);
    }

    private void KeepWithinQuota(Outbox outbox)
    {
        if (Limits.BytesMax is var quota && _window.Bytes > quota)
        {
            Shrink(BelowQuota(quota), LimitKind.MemoryBytesPerTopic, outbox);
        }
    }

    private void RunDueWork(ClockReading now, Outbox outbox)
    {
        var limits = Limits;

        // While requests are held back, a gap that stays open does not show that peers lack it.
        if (_vanished.IsAnyMissing && !sync.Pulls.History.AwaitsAnswers)
        {
            // What waits must be delivered before it expires itself.
            var waitMax = limits.Keep / 2;
            _vanished.Check(options.Times.PullTimeout, waitMax, now.Elapsed, Absence.IsAbsent);
        }

        if (now.Elapsed - _sweptAt >= SweepInterval)
        {
            _sweptAt = now.Elapsed;
            _window.Expire(now.Elapsed - limits.Keep);
            ReplaceIdleLog(limits, now, outbox);
            ForgetEmptyLogs(limits, now, outbox);
            ReportSizeIfChanged(outbox);
        }

        SetTimer(now, outbox);
    }

    /// <summary>
    /// Peers will forget an empty log, and would then search for its beginning when it continues.
    /// </summary>
    private void ReplaceIdleLog(MemoryLimits limits, ClockReading now, Outbox outbox)
    {
        if (own.Content.Log is { } log && now.Elapsed - _wroteAt >= limits.Period
            && topic.Logs.GetValueOrDefault(log) is { HoldsNothing: true })
        {
            own.ChangeIncarnation(outbox);
        }
    }

    private void ForgetEmptyLogs(MemoryLimits limits, ClockReading now, Outbox outbox)
    {
        var (logs, early) = _empty.RemoveDue(limits.Remembered, now.Elapsed);
        if (Array.Exists(logs, own.IsOurs))
        {
            own.ChangeIncarnation(outbox);
        }

        foreach (var log in logs)
        {
            delivery.Past.Forget(log);
            sync.Starts?.Forget(log.Author);
            lanes.Forget(log);
            sync.Pulls.Forget(log);
            topic.Forget(log);
        }

        if (early > 0)
        {
            outbox.Add(new Effect.RecordLimitReached(
                LimitKind.MemoryBytesPerTopic, early,
                $"'{topic.Name}' forgot {early} empty logs early, because it had more than "
                + $"{EmptyLogs.CountMax}"));
        }
    }

    private void Shrink(long bytes, LimitKind limit, Outbox outbox)
    {
        if (_window.ShrinkTo(bytes) is > 0 and var deleted)
        {
            outbox.Add(new Effect.RecordLimitReached(
                limit, deleted, $"'{topic.Name}' deleted its oldest entries before they expired"));
        }
    }

    private void ReportSizeIfChanged(Outbox outbox)
    {
        var change = Math.Abs(_window.Bytes - _reportedBytes);
        if (change > Math.Max(ReportedBytesMin, _reportedBytes / (2 * Steps))
            || (change > 0 && _window.Bytes == 0))
        {
            ReportSize(_window.Bytes, outbox);
        }
    }

    private void ReportSize(long bytes, Outbox outbox)
    {
        _reportedBytes = bytes;
        outbox.Tell(new Signal.MemoryUsed(new(topic.Id, topic.Name), _reportedBytes));
    }

    /// <summary>Sets a timer for the next work, unless an earlier one is running.</summary>
    private void SetTimer(ClockReading now, Outbox outbox)
    {
        var at = Math.Max(now.Elapsed.Ticks, (_sweptAt + SweepInterval).Ticks);
        if (_vanished.IsAnyMissing)
        {
            var grace = Math.Max(options.Times.PullGrace.Ticks, SweepIntervalMin.Ticks);
            at = Math.Min(at, now.Elapsed.Ticks + grace);
        }

        if (at < _timerAt.Ticks)
        {
            _timerAt = new(at);
            outbox.After(_timerAt - now.Elapsed, new Signal.MemoryDue(topic.Id));
        }
    }
}
