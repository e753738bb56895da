using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Deletion;

/// <summary>
/// Selects the entries of one topic that are too old or too much. Each log is deleted from its
/// beginning, up to the first entry that must stay.
/// </summary>
internal sealed class TopicRetention(
    GossipRetentionOptions retention, TopicRef topic, ClockReading carriedSince)
{
    /// <summary>
    /// The logs of a public topic that keep their last entry: those that were written last. A
    /// topic with few authors stays readable, and a flood of new keys does not fill the disk.
    /// </summary>
    private const int RecentLogsKept = 8;

    /// <summary>The steps of one sweep. The next sweep of all topics waits for them.</summary>
    private const int StepsMax = 64;

    private readonly DeletionSteps _steps = new();
    private readonly SegmentAges _segmentAges = new(carriedSince);
    private readonly List<LogRetention> _logs = [];
    private readonly List<LogRetention> _unread = [];
    private HashSet<LogId> _idle = [];
    private SweepClock _clock;
    private bool _isFirstCopy;
    private long _room;
    private CompactionTerms? _compaction;
    private ImmutableDictionary<LogId, long> _expiredBelow = [];
    private List<Hold> _holds = [];

    /// <summary>Whether this sweep can delete all of a log but its last entry.</summary>
    private bool _deletesSingleEntries;
    private AppliedLimits _limits = AppliedLimits.Of(retention, topic.Name, ChosenLimits.None);

    /// <summary>This node; null until the topic's replica has told its limits.</summary>
    private Did? _author;
    private ImmutableArray<Did> _formerKeys = [];

    /// <summary>Null unless other nodes use the same store.</summary>
    private SharedMeasurement? _others;

    /// <inheritdoc cref="SharedMeasurement.HasTurn"/>
    public bool HasTurn => _others?.HasTurn != false;

    private SharedLimits? Shared => _others?.Limits;

    /// <summary>True when no entry of the topic is ever forgotten here.</summary>
    private bool IsProtected => _limits.IsProtected;

    /// <summary>True when entries of the topic can become too old or too much.</summary>
    public bool IsBounded => !IsProtected
        && (_limits.Effective.IsBounded || IsCompacted || retention.DeleteExpired);

    /// <summary>Whether this node keeps only the topic's latest values.</summary>
    public bool IsCompacted { get; set; }

    public TopicRef Topic => topic;

    /// <summary>Null without <c>retention.keep-unsent</c>.</summary>
    public UnsentEntries? Unsent { get; } = retention.KeepUnsent ? new() : null;

    /// <summary>Tells which entries of this node's logs no peer has held yet.</summary>
    public UnsentEntries Unconfirmed { get; } = new();

    /// <summary>Stored bytes, without the entries that were selected.</summary>
    public long Bytes { get; private set; }

    /// <summary>
    /// Bytes that entities keep from deletion. They do not count in a public topic, where any
    /// stranger could cause them, nor in a protected one.
    /// </summary>
    public long HeldBytes { get; set => field = IsLimitedByQuota ? value : 0; }

    /// <summary>Bytes that will not be deleted, however old they become.</summary>
    public long UndeletableBytes { get; private set; }

    /// <summary>The part of those bytes that is in logs of which one entry is left.</summary>
    public long LastEntryBytes { get; private set; }

    /// <summary>
    /// The other bytes that count toward a quota. During the first copy, old entries may still wait
    /// for delivery, and newer ones must not be deleted in their place.
    /// </summary>
    public long CountedBytes =>
        Bytes - (_isFirstCopy && !IsProtected ? UndeletableBytes : LastEntryBytes);

    /// <summary>The counted bytes, up to the quota that was set for this single topic.</summary>
    public long BytesWithinQuota => (Shared?.General ?? _limits.Sparing).Bytes is > 0 and var quota
        ? Math.Min(CountedBytes, quota)
        : CountedBytes;

    public IEnumerable<LogRetention> DeletableLogs => _logs.Where(log => log.HasMore);

    /// <summary>Whether the selection waits for the answer to <see cref="PageRequest"/>.</summary>
    public bool NeedsPages => _unread.Count > 0;

    /// <summary>Whether more is due than one sweep may delete.</summary>
    public bool HasMore { get; private set; }

    public Effect.MeasureStorage MeasureRequest =>
        new(topic.Id) { ListsFinishedLogs = DeletesIdleLogs };

    public Effect.ReadDates PageRequest => new(topic.Id, [.. _unread.Select(log => log.NextPage)]);

    /// <summary>Null while the topic can be kept within its quota.</summary>
    public QuotaOverrun? Overrun => Limits.Where(_ => !IsProtected).Select(FindOverrun)
        .FirstOrDefault(overrun => overrun is not null);

    /// <summary>
    /// The limits of the last measurement. Those that drop unread messages come first, because they
    /// may free enough.
    /// </summary>
    public ImmutableArray<RetentionLimit> Limits { get; private set; } = [];

    /// <summary>The topic's quotas spare entries this long, for peers that were briefly away.
    /// </summary>
    public TimeSpan Grace => Shared?.Grace ?? retention.Grace;

    /// <summary>The same for the quota of the node.</summary>
    public TimeSpan NodeGrace => Shared?.NodeGrace ?? retention.Grace;

    /// <summary>The bytes that this quota cannot free, also because another seat keeps them.
    /// </summary>
    public long BytesBeyondNodeQuota => NodeGrace > retention.Grace && Shared != SharedLimits.None
        ? Bytes
        : UndeletableBytes + FindHeld(DeletionCause.Quota, NodeGrace).Sum(log => log.Bytes);

    /// <summary>Whether a setting allows it more than <c>retention.topic-bytes-max</c>.</summary>
    public bool HasHigherQuota => !IsProtected && _limits.OfNode.Bytes != retention.TopicBytesMax;

    private bool DeletesIdleLogs => retention.DeleteIdleLogs && topic.Name.IsPublic;

    private bool IsLimitedByQuota => !IsProtected && !topic.Name.IsPublic;

    /// <summary>Sets the limits of the topic's policy; zero means no limit.</summary>
    public void Follow(TimeSpan keep, long bytes) =>
        _limits = _limits with { OfPolicy = new(keep, bytes) };

    /// <summary>Takes the limits from a report of the topic's replica, if it has any.</summary>
    public void Follow(Signal.TopicCarried carried)
    {
        _limits = carried.Limits ?? _limits;
        if (carried.Author is not null)
        {
            (_author, _formerKeys) = (carried.Author, carried.FormerKeys);
        }
    }

    /// <summary>Whether somebody needs the next portion of a log.</summary>
    public bool IsNextHeld(LogRetention log, DeletionCause cause) =>
        _holds.Exists(hold => hold.CoversNextOf(log, cause));

    /// <summary>Lists the logs from which a quota cannot delete, although their grace is over.
    /// </summary>
    public List<HeldLog> FindHeld(DeletionCause cause, TimeSpan grace) =>
    [
        .. from log in DeletableLogs
           where log.NextAge.ForGrace > grace.TotalMilliseconds && IsNextHeld(log, cause)
           select new HeldLog(
               log.Bytes - log.UndeletableBytes, _holds.FindAll(h => h.CoversNextOf(log, cause))),
    ];

    /// <summary>Lists who keeps entries that are older than a limit.</summary>
    public IEnumerable<HeldEntries> FindTooOld() =>
        from limit in Limits
        where limit.Cause != DeletionCause.Compaction
        from hold in _holds
        where hold.Holder is not null && DeletableLogs.Any(
            log => IsNextOlder(log, limit.Bounds.Keep) && hold.CoversNextOf(log, limit.Cause))
        select new HeldEntries(topic, hold.Holder!, RefusesPublishes: false);

    /// <summary>Begins a selection with what the store holds now.</summary>
    public void Fill(Signal.StorageMeasured measured, SweepClock clock)
    {
        _clock = clock with { ActorPosition = measured.ActorPosition };
        _room = DeletionSteps.EntriesMax;
        _others = measured.Shared;
        _isFirstCopy = measured.IsFirstCopy || _others?.IsHeld == true;
        _compaction = measured.Compaction;
        _expiredBelow =
            clock.IsBelieved && Shared?.DeletesExpired != false ? measured.ExpiredBelow : [];
        IsCompacted = _compaction is not null;
        Limits = [.. ListLimits().Where(limit => limit.Bounds.IsBounded)];
        var chosen = Shared?.IsAnyChosen == true ? DeletionCause.All : DeletionCause.Chosen;
        _holds = [.. measured.Holds, new(null, chosen) { FirstOf = FindUnconfirmed }];
        if (Unsent is not null)
        {
            var owner = new Hold(new(HolderKind.Owner), DeletionCause.All);
            _holds.Add(owner with { FirstOf = Unsent.FirstOf, RefusesPublishes = false });
        }

        _deletesSingleEntries = measured is { Ranges: not null, KeepsWholeSegments: false };
        _logs.Clear();
        _steps.Drain();
        HeldBytes = measured.HeldBytes;
        Bytes = measured.FinishedBytes + measured.Segments.Sum(s => s.Bytes);
        if (IsProtected)
        {
            UndeletableBytes = Bytes;
            return;
        }

        _segmentAges.Update(measured.Ranges is null ? measured.Segments : [], clock.Now);
        _idle = DeletesIdleLogs && Shared?.DeletesIdleLogs != false ? FindIdleLogs(measured) : [];
        _logs.AddRange(measured.Segments.GroupBy(s => s.Log)
            .Select(log => CreateLog([.. log.OrderBy(s => s.Number)], measured)));
        UndeletableBytes = measured.FinishedBytes + _logs.Sum(log => log.UndeletableBytes);
        LastEntryBytes = measured.FinishedBytes + _logs.Sum(log => log.LastEntryBytes);
    }

    /// <summary>Tells the topic whether bytes that must stay exceed a quota of this node.</summary>
    /// <param name="heldByAll">The sum of <see cref="HeldBytes"/> over all topics.</param>
    /// <param name="isFull">Whether the topic refuses publishes because of its holders.</param>
    /// <param name="outbox">Takes the result.</param>
    public void CheckQuota(long heldByAll, bool isFull, Outbox outbox)
    {
        var (own, shared) = (_limits.OfNode.Bytes, retention.BytesMax);
        if (IsLimitedByQuota && (own > 0 || shared > 0))
        {
            outbox.Tell(new Signal.QuotaChecked(
                topic.Id,
                (own > 0 && HeldBytes > own)
                || (shared > 0 && HeldBytes > 0 && heldByAll > shared))
            {
                IsFull = isFull,
            });
        }
    }

    /// <summary>Lets the topic release the last message of this node's log, once it is too old.
    /// </summary>
    public void CheckLastMessage(Outbox outbox)
    {
        var keep = Limits.Aggregate(default(KeepBounds), (all, one) => all.And(one.Bounds)).Keep;
        if (keep > TimeSpan.Zero && _deletesSingleEntries && !IsProtected && !IsCompacted
            && Shared?.IsCompacted != true)
        {
            outbox.Tell(new Signal.KeepPassed(topic.Id, keep));
        }
    }

    /// <summary>Selects what is too old. Call it again when requested pages have arrived.</summary>
    public void Expire()
    {
        var keepsNothing = Shared is null && _compaction?.KeepsNothing == true;
        foreach (var log in DeletableLogs)
        {
            var canSelect = true;
            while (canSelect && log.HasMore && IsNextDue(log))
            {
                canSelect = TrySelect(log) is not null;
            }
        }

        bool IsNextDue(LogRetention log) =>
            Limits.Any(one => IsNextOlder(log, one.Bounds.Keep) && !IsNextHeld(log, one.Cause))
            || (keepsNothing && !IsNextHeld(log, DeletionCause.Compaction))
            || (log.NextFloor <= _expiredBelow.GetValueOrDefault(log.Log)
                && !IsNextHeld(log, DeletionCause.Expiry));
    }

    /// <summary>
    /// Selects the next portion of a log. Returns null if the sweep has no room left, or if a page
    /// must be read first.
    /// </summary>
    public Portion? TrySelect(LogRetention log)
    {
        HasMore |= _room <= 0 || _steps.Count >= StepsMax;
        if (HasMore || log.NeedsPage)
        {
            RequestPage(log);
            return null;
        }

        Invariant.Holds(IsNextReleased(log), $"{log.Log} was selected although it is held");
        var undeletable = log.UndeletableBytes;
        var costMin = log.Floor == 0 ? DeletionSteps.CostMin : 0;
        var portion = log.SelectNext();
        _room -= Math.Max(portion.Cost, costMin);
        _steps.Add(new(log.Log, portion.Floor), portion.Cost, portion.Bytes);
        Bytes -= portion.Bytes;
        UndeletableBytes += log.UndeletableBytes - undeletable;
        LastEntryBytes += log.LastEntryBytes;
        return portion;
    }

    /// <summary>Requests a log's next page, if it needs one and the sweep could use it.</summary>
    public void RequestPage(LogRetention log)
    {
        if (log.NeedsPage && (long)_unread.Count * log.NextPage.EntriesMax < _room)
        {
            _unread.Add(log);
        }
    }

    /// <summary>Adds the answer to <see cref="PageRequest"/>.</summary>
    public void AddPages(ImmutableArray<ImmutableArray<DatedEntry>> pages)
    {
        foreach (var (log, page) in _unread.Zip(pages))
        {
            if (page is [var first, ..] && first.Seq == log.NextPage.Slots.First)
            {
                log.AddPage(page, _clock);
            }
            else
            {
                // The last sweep's deletion may have been stored since the measurement. Its bytes
                // must not be freed again from newer entries, so the topic is measured anew. If
                // this is only a gap in the log, the next sweep begins after it.
                _room = 0;
                HasMore = true;
            }
        }

        _unread.Clear();
    }

    /// <summary>Ends the selection, and returns the signal that deletes it.</summary>
    public Signal.Trim FinishSelection()
    {
        ImmutableArray<Dot> floors =
        [
            .. from log in _logs
               where log.Floor > 0
               orderby log.Log
               select new Dot(log.Log, log.Floor),
        ];
        foreach (var floor in floors.Where(floor => _idle.Contains(floor.Log)))
        {
            _segmentAges.Forget(floor);
        }

        Invariant.Holds(
            floors.IsEmpty == (_steps.Count == 0), "a deletion's steps and floors differ");
        _logs.Clear();
        (HasMore, _deletesSingleEntries) = (false, false);
        return new(topic.Id, floors) { Steps = _steps.Drain() };
    }

    /// <summary>Whether the holds leave the next portion to any cause of this sweep.</summary>
    private bool IsNextReleased(LogRetention log)
    {
        var causes = (retention.BytesMax > 0 ? DeletionCause.Quota : DeletionCause.None)
            | (_compaction is null ? DeletionCause.None : DeletionCause.Compaction)
            | (_expiredBelow.IsEmpty ? DeletionCause.None : DeletionCause.Expiry);
        foreach (var limit in Limits)
        {
            causes |= limit.Cause;
        }

        foreach (var hold in _holds)
        {
            causes &= hold.CoversNextOf(log, causes) ? ~hold.Against : DeletionCause.All;
        }

        return causes != DeletionCause.None;
    }

    private static bool IsNextOlder(LogRetention log, TimeSpan keep) =>
        keep > TimeSpan.Zero && log.NextAge.ForExpiry > keep.TotalMilliseconds;

    private static HashSet<LogId> FindIdleLogs(Signal.StorageMeasured measured) =>
    [
        .. (from segment in measured.Segments
            where segment.IdleFloor > 0
            let age = measured.Ranges?.GetValueOrDefault(segment.Log)?.First.AgeAtArrival
            orderby (segment.Newest - (age?.ForOrder ?? 0), segment.Log) descending
            select segment.Log).Skip(RecentLogsKept),
    ];

    /// <summary>Until the replica has reported, a setting may extend the limits of the node.
    /// </summary>
    private RetentionLimit[] ListLimits() => Shared?.ToLimits()
        ?? (_author is null && retention.Topics.Count > 0 ? [] :
        [
            new(DeletionCause.Policy, IsProtected ? default : _limits.OfPolicy),
            new(DeletionCause.Chosen, _limits.Sparing),
            new(DeletionCause.Age, _limits.OfNode with { Bytes = 0 }),
            new(DeletionCause.Quota, new KeepBounds(default, _limits.OfNode.Bytes)
                .And(new(_compaction?.Keep ?? default, _compaction?.KeepBytes ?? 0))),
        ]);

    /// <summary>Returns the first slot that no peer has held, if the log is this node's.</summary>
    private long? FindUnconfirmed(LogId log) => (Shared is null
            ? log.Author == _author || _formerKeys.Contains(log.Author)
            : Shared.AwaitsCopies && _others!.Authors.Contains(log.Author))
        ? Unconfirmed.FirstOf(log)
        : null;

    private QuotaOverrun? FindOverrun(RetentionLimit limit) => limit.Bounds.Bytes == 0 ? null
        : QuotaOverrun.Of(
            topic.Name, UndeletableBytes + FindHeld(limit.Cause, Grace).Sum(log => log.Bytes),
            limit.Bounds.Bytes);

    private LogRetention CreateLog(Segment[] segments, Signal.StorageMeasured measured)
    {
        var isIdle = _idle.Contains(segments[0].Log);
        var whole = segments.TakeWhile(s => s.CanGo || (isIdle && s.IdleFloor > 0));
        if (measured.Ranges is null)
        {
            return new(segments, whole.Select(PortionOf));
        }

        if (!measured.Ranges.TryGetValue(segments[0].Log, out var range))
        {
            return new(segments, []);
        }

        var floorMost = measured.KeepsWholeSegments
            ? whole.Where(s => s.CanGo).Select(s => s.FloorAbove).LastOrDefault()
            : isIdle ? segments.Max(s => s.IdleFloor) : range.FloorMost;
        return new(
            segments, range with { FloorMost = floorMost }, measured.KeepsWholeSegments, _clock);
    }

    private Portion PortionOf(Segment segment)
    {
        var age = _segmentAges.AgeOf(segment, _clock);
        var portion = new Portion(segment.IdleFloor, segment.Entries, segment.Bytes, age);
        return segment.CanGo
            ? portion with { Floor = segment.FloorAbove, Cost = Header.FullClockEvery }
            : portion;
    }
}

/// <summary>An age limit, a quota or both, and what they count as for a <see cref="Hold"/>.
/// </summary>
internal readonly record struct RetentionLimit(DeletionCause Cause, KeepBounds Bounds);
