using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Delivers entries in causal order: each after everything its author had delivered when it wrote.
/// Only the next entry of a log can be deliverable, so one header per blocked log is all that is
/// remembered.
/// Source: Birman, Schiper, Stephenson 1991, with dependencies named by (log, seq, id).
/// </summary>
internal sealed class Delivery(TopicState topic, long position)
{
    /// <summary>Blocked entries that the status view shows at most.</summary>
    private const int ShownMax = 100;

    private readonly SortedDictionary<LogId, Blocked> _blocked = [];
    private readonly Dictionary<LogId, SortedSet<LogId>> _waitingOn = [];
    private readonly List<Dot> _late = [];

    /// <summary>Headers of the entries that come next.</summary>
    public UndeliveredHeaders Headers { get; } = new(topic);

    /// <summary>The last position given out.</summary>
    public long Position { get; private set; } = position;

    /// <summary>New entries get positions above this one.</summary>
    public long SkippedTo { get; init; }

    /// <summary>What has been delivered, which the next entry of this node follows.</summary>
    public CausalPast Past { get; } = new(topic.Logs.Values);

    public ImmutableArray<BlockedView> BlockedViews => _blocked.Count == 0
        ? []
        : [.. _blocked.Values.Take(ShownMax)
            .Select(b => new BlockedView(b.Header.Header.Dot, b.On))];

    /// <summary>Logs whose next entry waits for another log.</summary>
    public IEnumerable<LogId> BlockedLogs => _blocked.Keys;

    /// <summary>What the next entry of a log waits for; null if for nothing.</summary>
    public Dot? BlockedOn(LogId log) => _blocked.GetValueOrDefault(log)?.On;

    /// <summary>
    /// Delivers, with the next commit, what has become deliverable in these logs, and what waited
    /// for it. Entries of policy logs are not for readers.
    /// </summary>
    public void Advance(IEnumerable<LogId> touched)
    {
        var queue = new Queue<LogId>();
        foreach (var log in touched)
        {
            if (!topic.IsPolicyLog(log))
            {
                queue.Enqueue(log);
            }
        }

        foreach (var dot in _late)
        {
            if (topic.Logs[dot.Log].Holds(dot.Seq))
            {
                Place(new(dot, NextPosition()) { IsLate = true });
            }
        }

        _late.Clear();
        if (queue.Count == 1 && _waitingOn.Count == 0)
        {
            Deliver(queue.Peek()); // No other log waits, so none can follow.
            return;
        }

        var news = queue.ToHashSet();
        while (queue.TryDequeue(out var log))
        {
            // What changed in a log may settle others without a delivery: its closure, or an id
            // that is not the one they name. Once each, or two logs could wake each other for ever.
            if ((Deliver(log) || news.Remove(log)) && _waitingOn.Remove(log, out var waiting))
            {
                waiting.ToList().ForEach(queue.Enqueue);
            }
        }
    }

    /// <summary>
    /// Queues an entry that arrived after its slot was given up. It is delivered with the next
    /// batch, unless a closure or retention removes it before.
    /// </summary>
    public void AddLate(Dot dot) => _late.Add(dot);

    /// <summary>True when at least one entry of the log was delivered.</summary>
    private bool Deliver(LogId log)
    {
        var state = topic.Logs[log];
        var before = state.Delivered;
        _blocked.Remove(log, out var blocked);
        while (state.NextToDeliver <= state.Holdings.Head)
        {
            var dot = new Dot(log, state.NextToDeliver);
            var header = blocked?.Header.Header.Dot == dot ? blocked.Header : Headers.Find(dot);
            if (header is null)
            {
                break;
            }

            if (FirstUnsettled(header.Header) is { } dependency)
            {
                _blocked[log] = new(header, new(dependency.Log, dependency.Seq));
                Wait(log, dependency.Log);
                break;
            }

            state.Deliver(dot.Seq, header.Id);
            Place(state.Skipped.Contains(dot.Seq)
                ? new(dot, NextPosition()) { IsLate = true }
                : new(dot, NextPosition()) { WrittenAt = header.Header.Time });
        }

        Past.Set(log, state.Delivered);
        return state.Delivered > before;
    }

    private long NextPosition() => Position = Math.Max(Position, SkippedTo) + 1;

    private void Place(DeliveryPosition place)
    {
        topic.Next.Placements.Add(place);
        topic.Next.Touched.Add(place.Dot.Log);
    }

    private void Wait(LogId log, LogId on)
    {
        if (!_waitingOn.TryGetValue(on, out var waiting))
        {
            _waitingOn[on] = waiting = [];
        }

        waiting.Add(log);
    }

    private CausalDependency? FirstUnsettled(Header header)
    {
        foreach (var dependency in header.Clock)
        {
            if (!IsSettled(dependency))
            {
                return dependency;
            }
        }

        return null;
    }

    /// <summary>
    /// True when the log is delivered, lost or skipped up to this slot or its closure; or the
    /// policy refuses the log; or the slot holds another id, so that what the author saw will never
    /// count here. See the glossary, "settled".
    /// </summary>
    private bool IsSettled(CausalDependency dependency)
    {
        if (!topic.Logs.TryGetValue(dependency.Log, out var state))
        {
            return topic.Permissions.RulingOn(dependency.Log).End <= 1;
        }

        return state.NextToDeliver > Math.Min(dependency.Seq, state.End - 1)
            || (state.Skipped.Contains(dependency.Seq) && state.NextToDeliver > state.Holdings.Head)
            || (state.IdAt(dependency.Seq) is { } id && id.Hash.Prefix != dependency.IdPrefix)
            || (_blocked.TryGetValue(dependency.Log, out var blocked)
                && blocked.Header.Header.Seq == dependency.Seq
                && blocked.Header.Id.Hash.Prefix != dependency.IdPrefix);
    }

    /// <summary>The next entry of a log, and the slot it waits for.</summary>
    private sealed record Blocked(SignedHeader Header, Dot On);
}
