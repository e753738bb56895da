using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Selects the segments of one topic that are too old or too much. The oldest go first, each log
/// from its beginning, up to the first segment that must stay.
/// </summary>
/// <remarks>
/// The age of a segment is the time that passed since this process saw it grow: no wall clock takes
/// part. Only what an earlier process left is as old as the wall clock says.
/// </remarks>
internal sealed class TopicRetention(
    GossipRetentionOptions retention, TopicRef topic, ClockReading carriedSince)
{
    /// <summary>
    /// The logs of a public topic that keep their last segment: those that were written last. A
    /// topic with few authors stays readable, and a flood of new keys does not fill the disk.
    /// </summary>
    private const int RecentLogsKept = 8;

    /// <summary>The least that deleting a segment costs, in entries.</summary>
    private const int CostMin = 16;

    private readonly SortedDictionary<LogId, Queue<Segment>> _logs = [];
    private readonly SortedDictionary<LogId, List<Segment>> _going = [];
    private Dictionary<(LogId, long), Sighting>? _seen;
    private TimeSpan _keep;
    private long _keepBytes;

    /// <summary>True when no entry of the topic is ever forgotten here.</summary>
    private bool IsProtected { get; } =
        topic.Name == SystemTopic.Trust || retention.Protects(topic.Name);

    /// <summary>True when the topic has a maximum age or size.</summary>
    public bool IsBounded => !IsProtected && (Keep > TimeSpan.Zero || BytesMax > 0);

    public TopicRef Topic => topic;

    /// <summary>Stored bytes, without the segments selected to be forgotten.</summary>
    public long Bytes { get; private set; }

    /// <summary>
    /// Bytes that entities keep from deletion. They do not count in a public topic, where any
    /// stranger could cause them, nor in a protected one.
    /// </summary>
    public long HeldBytes { get; set => field = IsLimitedByQuota ? value : 0; }

    /// <summary>Bytes that will not be deleted, however old they become.</summary>
    public long UndeletableBytes { get; private set; }

    /// <summary>Null while the topic can be kept within its quota.</summary>
    public QuotaOverrun? Overrun =>
        IsProtected ? null : QuotaOverrun.Of(topic.Name, UndeletableBytes, BytesMax);

    private bool IsLimitedByQuota => !IsProtected && !topic.Name.IsPublic;

    private TimeSpan Grace => retention.Grace;

    private TimeSpan Keep => _keep == TimeSpan.Zero ? retention.Keep
        : retention.Keep == TimeSpan.Zero || _keep < retention.Keep ? _keep
        : retention.Keep;

    private long BytesMax => _keepBytes == 0 ? retention.TopicBytesMax
        : retention.TopicBytesMax == 0 ? _keepBytes
        : Math.Min(_keepBytes, retention.TopicBytesMax);

    /// <summary>Sets the limits of the topic's policy; zero means no limit.</summary>
    public void Follow(TimeSpan keep, long bytes) => (_keep, _keepBytes) = (keep, bytes);

    public void Fill(ImmutableArray<Segment> segments, ClockReading now)
    {
        _seen = segments.ToDictionary(s => (s.Log, s.Number), s => See(s, now));
        _logs.Clear();
        _going.Clear();
        Bytes = segments.Sum(s => s.Bytes);
        var idle = segments
            .Where(s => s.IdleFloor > 0 && retention.DeleteIdleLogs && topic.Name.IsPublic)
            .OrderByDescending(s => (s.Newest, s.Log)).Skip(RecentLogsKept).ToHashSet();
        foreach (var log in segments
            .Select(s => idle.Contains(s) ? s with { CanGo = true } : s with { IdleFloor = 0 })
            .GroupBy(s => s.Log))
        {
            _logs.Add(log.Key, new(log.OrderBy(s => s.Number)));
        }

        UndeletableBytes = IsProtected
            ? Bytes
            : _logs.Values.Sum(log => log.SkipWhile(s => s.CanGo).Sum(s => s.Bytes));
    }

    /// <summary>Tells the topic whether bytes that must stay exceed a quota of this node.</summary>
    /// <param name="heldByAll">The sum of <see cref="HeldBytes"/> over all topics.</param>
    /// <param name="outbox">Takes the result.</param>
    public void CheckQuota(long heldByAll, Outbox outbox)
    {
        var (own, shared) = (retention.TopicBytesMax, retention.BytesMax);
        if (IsLimitedByQuota && (own > 0 || shared > 0))
        {
            outbox.Tell(new Signal.QuotaChecked(
                topic.Id,
                (own > 0 && HeldBytes > own)
                || (shared > 0 && HeldBytes > 0 && heldByAll > shared)));
        }
    }

    public void Expire(ClockReading now, bool isClockBelieved)
    {
        if (IsProtected || Keep == TimeSpan.Zero)
        {
            return;
        }

        foreach (var log in _logs.Values)
        {
            while (log.TryPeek(out var first) && first.CanGo
                && IsOlder(first, Keep, now, isClockBelieved))
            {
                Drop(log);
            }
        }
    }

    /// <summary>Selects the oldest segments above the size limit; returns how many entries.
    /// </summary>
    public long Shrink(ClockReading now) =>
        BytesMax > 0 ? Shrink([this], Bytes - BytesMax, now) : 0;

    /// <summary>
    /// Selects the oldest segments of these topics until so many bytes are gone; returns their
    /// number of entries. Segments within the grace stay, for peers that were briefly away.
    /// </summary>
    public static long Shrink(
        IReadOnlyCollection<TopicRetention> topics, long bytes, ClockReading now)
    {
        var entries = 0L;
        var oldest = new PriorityQueue<
            (TopicRetention Topic, Queue<Segment> Log), (long, LogId, TopicId)>();
        foreach (var retention in topics.Where(t => !t.IsProtected))
        {
            retention._logs.Values.ToList().ForEach(log => Offer(retention, log));
        }

        while (bytes > 0 && oldest.TryDequeue(out var next, out _))
        {
            var gone = next.Topic.Drop(next.Log);
            (bytes, entries) = (bytes - gone.Bytes, entries + gone.Entries);
            Offer(next.Topic, next.Log);
        }

        return entries;

        void Offer(TopicRetention retention, Queue<Segment> log)
        {
            if (log.TryPeek(out var first) && first.CanGo
                && retention.IsOlder(first, retention.Grace, now, isClockBelieved: true))
            {
                oldest.Enqueue((retention, log), (first.Newest, first.Log, retention.Topic.Id));
            }
        }
    }

    /// <summary>Returns floors that remove at most so many of the selected segments.</summary>
    public ImmutableArray<Dot> TakeFloors(int segmentsMax, out bool hasMore)
    {
        var room = segmentsMax * Header.FullClockEvery;
        hasMore = _going.Values.SelectMany(going => going).Sum(CostOf) > room;
        var floors = ImmutableArray.CreateBuilder<Dot>();
        foreach (var (log, going) in _going)
        {
            if (going.TakeWhile(s => (room -= CostOf(s)) >= 0).ToArray() is not [.., var last])
            {
                break;
            }

            floors.Add(new(log, last.IdleFloor > 0 ? last.IdleFloor : last.FloorAbove));
            if (last.IdleFloor > 0)
            {
                _seen!.Remove((log, last.Number)); // New entries in it have an age of their own.
            }
        }

        _going.Clear();
        return floors.DrainToImmutable();
    }

    private static long CostOf(Segment segment) =>
        segment.IdleFloor > 0 ? Math.Max(segment.Entries, CostMin) : Header.FullClockEvery;

    private Sighting See(Segment segment, ClockReading now) =>
        _seen?.GetValueOrDefault((segment.Log, segment.Number)) is { } before
        && before.Entries == segment.Entries
            ? before
            : new(
                segment.Entries,
                now.Elapsed,
                _seen is not null || segment.Newest >= carriedSince.UnixMilliseconds);

    private bool IsOlder(Segment segment, TimeSpan age, ClockReading now, bool isClockBelieved)
    {
        var seen = _seen![(segment.Log, segment.Number)];
        return now.Elapsed - seen.At > age
            || (isClockBelieved && !seen.IsNew
                && now.UnixMilliseconds - segment.Newest > age.TotalMilliseconds);
    }

    private Segment Drop(Queue<Segment> log)
    {
        var segment = log.Dequeue();
        if (!_going.TryGetValue(segment.Log, out var going))
        {
            _going.Add(segment.Log, going = []);
        }

        going.Add(segment);
        Bytes -= segment.Bytes;
        return segment;
    }

    /// <summary>
    /// Time since which a segment has this many entries, and whether this process saw them arrive.
    /// </summary>
    private sealed record Sighting(long Entries, TimeSpan At, bool IsNew);
}
