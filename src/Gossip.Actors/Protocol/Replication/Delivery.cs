using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// Gives the entries of a topic their positions in this node's causal order: each comes after
/// everything that its author had delivered when it wrote the entry.
/// </summary>
/// <remarks>
/// <para>
/// Entries arrive in any order, and name their dependencies by log, slot and id. A dependency may
/// never be delivered, because it was deleted, lost, revoked or written on another branch of a
/// fork. An entry therefore waits only until each dependency is settled, which means that it was
/// delivered or is no longer expected (<see cref="IsSettled"/>). The algorithm extends the causal
/// broadcast of Birman, Schiper and Stephenson (1991).
/// </para>
/// <para>
/// Only the next entry of each log is a candidate. If it has an unsettled dependency, the log is
/// blocked on that one, and is tried again when the dependency's log changes. A header can omit
/// what its dependencies imply, so an entry whose predecessor or dependency is settled but
/// undelivered has an incomplete history. Such an orphan waits until nothing else is deliverable,
/// and orphans are ordered by their authors' times. An entry that arrives after its slot was given
/// up is marked as late. Positions are stored with the next commit, so a restart repeats the order.
/// </para>
/// </remarks>
internal sealed class Delivery(TopicState topic, long position)
{
    /// <summary>An author chooses its slots, and must not be able to use up all positions.
    /// </summary>
    private const long MissedMax = 1 << 20;

    private readonly BlockedLogs _blocked = new();
    private readonly LogGaps _gaps = new();
    private readonly List<Dot> _late = [];
    private readonly Queue<LogId> _due = [];

    private readonly SortedSet<(long Time, LogId Log, long Seq)> _orphans = [];

    /// <summary>Headers of the entries that come next.</summary>
    public UndeliveredHeaders Headers { get; } = new(topic);

    /// <summary>The last position given out.</summary>
    public long Position { get; private set; } = position;

    /// <summary>New entries get positions above this one.</summary>
    public long SkippedTo { get; set; }

    /// <summary>What has been delivered, which the next entry of this node follows.</summary>
    public CausalPast Past { get; } = new(topic);

    public ImmutableArray<BlockedView> BlockedViews => _blocked.Views;

    /// <inheritdoc cref="LogGaps.Views"/>
    public ImmutableArray<BlockedView> GapViews => _gaps.Views;

    /// <summary>Logs whose next entry waits for another log.</summary>
    public IEnumerable<LogId> BlockedLogs => _blocked.Logs;

    /// <summary>All slots that the next entries of those logs wait for.</summary>
    public IEnumerable<Dot> AwaitedSlots =>
        from log in _blocked.Logs
        from dependency in Headers.KeptAt(new(log, topic.Logs[log].NextToDeliver))?.Clock ?? []
        where !IsSettled(dependency)
        select new Dot(dependency.Log, dependency.Seq);

    /// <summary>
    /// Whether a memory topic's first peer has only just connected. Readers are then not told of
    /// entries that had expired before.
    /// </summary>
    public bool IsJoining { get; set; }

    /// <summary>What the next entry of a log waits for; null if for nothing.</summary>
    public Dot? BlockedOn(LogId log) =>
        _blocked.AwaitedBy(log) is { } on ? new(on.Log, on.Seq) : null;

    /// <summary>
    /// Delivers, with the next commit, what has become deliverable in these logs, and what waited
    /// for it. Entries of policy logs are not for readers.
    /// </summary>
    public void Advance(IEnumerable<LogId> touched)
    {
        LogState[] logs =
            [.. touched.Where(log => !topic.IsPolicyLog(log)).Select(log => topic.Logs[log])];
        PlaceMissed();
        PlaceLate();
        Array.ForEach(logs, Past.Update);
        foreach (var log in logs)
        {
            // What changed in a log may settle others without a delivery: its closure, or an id
            // that is not the one they name.
            Deliver(log);
            Wake(log.Log, Dot.SeqMax);
        }

        DeliverRemaining();
    }

    /// <summary>Delivers an entry that this node has just written.</summary>
    public void DeliverOwn(Dot dot)
    {
        if (!topic.IsPolicyLog(dot.Log))
        {
            Deliver(topic.Logs[dot.Log], released: dot.Seq);
            DeliverRemaining();
        }
    }

    /// <summary>Takes the last position from a shared store, which numbers the entries.</summary>
    public void MoveTo(long last)
    {
        Invariant.Holds(topic.Next.Placements.Count == 0, "entries were placed during a commit");
        (Position, SkippedTo) = (last, last);
    }

    /// <summary>
    /// Takes a log that other nodes have changed in a shared store. What they have stored but not
    /// delivered is tried with the next commit, and so is what has waited for this log.
    /// </summary>
    public void Follow(LogState log, long deliveredBefore)
    {
        if (log.Delivered > deliveredBefore)
        {
            _blocked.Remove(log.Log);
        }

        _gaps.Update(log);
        Past.Update(log);
        if (!log.IsAllDelivered || _blocked.WaitingOn(log.Log, Dot.SeqMax).Any())
        {
            topic.Next.Touched.Add(log.Log);
        }
        else
        {
            Headers.RemoveLog(log.Log);
        }
    }

    /// <summary>
    /// Queues an entry that arrived after its slot was given up. It is delivered with the next
    /// batch, unless a closure or retention removes it before.
    /// </summary>
    public void AddLate(Dot dot) => _late.Add(dot);

    /// <summary>
    /// Leaves positions empty, so that the readers of a memory topic learn of entries that never
    /// reached this node in the same way as of entries that were deleted before they read them.
    /// </summary>
    public void ReportMissed(long entries) =>
        SkippedTo = Math.Max(Position, SkippedTo) + Math.Min(entries, MissedMax);

    /// <summary>
    /// Reports missed entries of a log. If none was delivered before, they may be from a time when
    /// this node was not running, so they count as one.
    /// </summary>
    public void ReportMissed(LogState log, long entries) =>
        ReportMissed(log.Delivered > 0 ? entries : IsJoining ? 0 : 1);

    /// <summary>A durable topic stores its empty positions, because a restart may follow.</summary>
    private void PlaceMissed()
    {
        if (topic.Next is { Missed: > 0, LastMissed: null })
        {
            ReportMissed(topic.Next.Missed);
            topic.Next.LastMissed = Position = SkippedTo;
        }
    }

    private void PlaceLate()
    {
        foreach (var dot in _late)
        {
            if (topic.Logs[dot.Log].Holds(dot.Seq))
            {
                Place(new(dot, NextPosition()) { IsLate = true });
            }
        }

        _late.Clear();
    }

    /// <summary>Delivers the logs that no longer wait, and then the orphans.</summary>
    private void DeliverRemaining()
    {
        DeliverDue();
        while (_orphans.Count > 0 && !Headers.IsAnyUnknown)
        {
            var oldest = _orphans.Min;
            _orphans.Remove(oldest);
            Deliver(topic.Logs[oldest.Log], released: oldest.Seq);
            DeliverDue();
        }

        Invariant.Holds(_due.Count == 0, "a log that no longer waits was left undelivered");
        Past.Implied.SaveIfDue();
    }

    private void DeliverDue()
    {
        while (_due.TryDequeue(out var log))
        {
            Deliver(topic.Logs[log]);
        }
    }

    /// <summary>Delivers the entries of a log until one has to wait.</summary>
    /// <param name="state">The log.</param>
    /// <param name="released">A slot that does not wait as an orphan.</param>
    private void Deliver(LogState state, long released = 0)
    {
        var before = state.Delivered;
        _blocked.Remove(state.Log);
        while (Headers.NextOf(state) is { } header)
        {
            if (!TryDeliver(state, header, header.Seq == released))
            {
                Invariant.Holds(
                    _orphans.Count > 0 || _blocked.AwaitedBy(state.Log) is not null,
                    $"{state.Log}#{header.Seq} waits, and nothing will try it again");
                Headers.Keep(state.Log, header);
                break;
            }
        }

        // A memory topic gives its gaps up by itself.
        if (!topic.Name.IsInMemory)
        {
            _gaps.Update(state);
        }

        if (state.Delivered > before)
        {
            Past.Update(state);
            var next = state.NextToDeliver;
            Wake(state.Log, next > state.Holdings.Head ? Dot.SeqMax : next);
        }
    }

    /// <summary>Delivers the next entry of a log, or records what it waits for.</summary>
    private bool TryDeliver(LogState state, DeliveryHeader header, bool isReleased)
    {
        var dot = new Dot(state.Log, header.Seq);
        var followsLoss = header.Seq > state.Delivered + 1;
        var isOrphan = followsLoss;
        foreach (var dependency in header.Clock)
        {
            var named = topic.Logs.GetValueOrDefault(dependency.Log);
            if (named is not null && IsDelivered(dependency, named))
            {
                continue;
            }

            if (!IsSettled(dependency))
            {
                _blocked.Add(dot, dependency);
                return false;
            }

            isOrphan = true;
            followsLoss |= named?.Lost.Contains(dependency.Seq) == true;
        }

        if (isOrphan && !isReleased)
        {
            _orphans.Add((header.Time, state.Log, header.Seq));
            return false;
        }

        if (followsLoss)
        {
            Past.Implied.PresumeRemnantsImplied(state.Log, header.Time);
        }

        if (topic.Name.IsInMemory && header.Seq > Math.Max(state.Delivered + 1, state.FirstNeeded))
        {
            ReportMissed(state, header.Seq - state.Delivered - 1);
        }

        state.Deliver(dot.Seq, header.Id);
        Past.Implied.Record(state, header);
        Place(WasSkipped(state, dot.Seq)
            ? new(dot, NextPosition()) { IsLate = true }
            : new(dot, NextPosition()) { WrittenAt = header.Time });
        return true;
    }

    /// <summary>Queues the logs that wait for a settled slot of this log, up to the last.</summary>
    private void Wake(LogId log, long last)
    {
        foreach (var waiting in _blocked.WaitingOn(log, last).ToArray())
        {
            if (IsSettled(_blocked.AwaitedBy(waiting)!.Value))
            {
                _blocked.Remove(waiting);
                _due.Enqueue(waiting);
            }
        }
    }

    /// <summary>A memory topic records only the slot that an entry named, not those below it.
    /// </summary>
    private bool WasSkipped(LogState log, long seq) =>
        topic.Name.IsInMemory ? seq <= log.Skipped.Last : log.Skipped.Contains(seq);

    private long NextPosition() => Position = Math.Max(Position, SkippedTo) + 1;

    private void Place(DeliveryPosition place)
    {
        Invariant.Holds(
            place.Position > SkippedTo
                && (topic.Next.Placements is not [.., var last] || place.Position > last.Position),
            $"{place.Dot} got the position {place.Position}, which is used or skipped");
        topic.Next.Placements.Add(place);
        topic.Next.Touched.Add(place.Dot.Log);
    }

    /// <summary>Whether the named entry, or a later one of its log, has been delivered.</summary>
    private static bool IsDelivered(CausalDependency dependency, LogState state) =>
        state.Delivered > dependency.Seq
        || (state.Delivered == dependency.Seq
            && state.DeliveredId.Hash.Prefix == dependency.IdPrefix);

    /// <summary>
    /// True when the log is delivered, lost or skipped up to this slot or its closure; or the
    /// policy refuses the log; or the slot holds another id, so that what the author saw will never
    /// count here.
    /// </summary>
    private bool IsSettled(CausalDependency dependency)
    {
        if (!topic.Logs.TryGetValue(dependency.Log, out var state))
        {
            return topic.Permissions.RulingOn(dependency.Log).End <= 1;
        }

        return state.NextToDeliver > Math.Min(dependency.Seq, state.End - 1)
            || (state.Skipped.Contains(dependency.Seq) && state.NextToDeliver > state.Holdings.Head)
            || ((state.IdAt(dependency.Seq) ?? Headers.KeptAt(new(state.Log, dependency.Seq))?.Id)
                is { } id && id.Hash.Prefix != dependency.IdPrefix);
    }
}
