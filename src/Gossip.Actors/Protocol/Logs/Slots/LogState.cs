using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Logs.Slots;

/// <summary>State of one log: what is held, what is delivered, where it is closed.</summary>
internal sealed class LogState
{
    /// <summary>One entry of each of many authors can wait for a slot of the same log.</summary>
    private const int SkippedRangesMax = 64;

    // Most logs have no gaps, so these take memory only when there is one.
    private ImmutableSortedDictionary<long, OutOfOrderEntry> _islands =
        ImmutableSortedDictionary<long, OutOfOrderEntry>.Empty;

    private UnrecoverableSlots? _lost;

    /// <summary>Whether the stored row broke a rule already, so that no change is to blame.
    /// </summary>
    private bool _wasDamaged;

    public LogState(LogId log) => (Log, Holdings) = (log, Holdings.None);

    public LogState(PackedLog packed)
    {
        (Log, Holdings, HeadId, ImpliedAt) = packed;
        (Delivered, DeliveredId) = (Holdings.Head, HeadId);
        (Floor, FloorMax) = (Holdings.Floor, Holdings.Floor);
    }

    public LogState(LogRecord record, IEnumerable<OutOfOrderEntry> islands)
        : this(record.Log) => Load(record, islands);

    public LogId Log { get; }

    public SegmentLength SegmentLength { get; init; }

    /// <summary>
    /// Slots that a digest shows: without gaps from its floor to its head. That floor lies above
    /// all unrecoverable slots.
    /// </summary>
    public Holdings Holdings { get; private set; }

    /// <summary>The lowest slot that is kept: 1 unless retention raised it.</summary>
    public long Floor { get; private set; } = 1;

    /// <inheritdoc cref="LogRecord.FloorMax"/>
    public long FloorMax { get; private set; } = 1;

    /// <summary>
    /// Unrecoverable slots above the floor: no connected peer could serve them. New peers are still
    /// asked for them, and late entries are accepted.
    /// </summary>
    public IntervalSet Lost => _lost?.Slots ?? IntervalSet.Empty;

    /// <inheritdoc cref="LogRecord.Skipped"/>
    public IntervalSet Skipped { get; private set; } = IntervalSet.Empty;

    /// <summary>
    /// A signed header beyond the last held entry, from a peer that has deleted the whole log. The
    /// slots up to it are a gap. It is not stored until that gap is given up.
    /// </summary>
    public SignedHeader? ExpectedHead { get; set; }

    /// <summary>Readers of a memory topic do not miss the entries below this slot.</summary>
    public long FirstNeeded { get; set; } = 1;

    /// <summary>Every slot that can be served, also below unrecoverable ones.</summary>
    public IntervalSet Held => Lost.IsEmpty
        ? Holdings.Held
        : Holdings.Held.Union(
            IntervalSet.Of(new SeqRange(Floor, Holdings.Floor - 1)).Except(Lost));

    /// <summary>The lowest gap below an entry, the end or the expected head; else null.</summary>
    public SeqRange? FirstGap => !Holdings.Islands.IsEmpty
        ? new(Holdings.Head + 1, Holdings.Islands[0].First - 1)
        : (ClosedAt - 1 ?? ExpectedHead?.Header.Seq) is { } last && Holdings.Head < last
            ? new(Holdings.Head + 1, last)
            : null;

    /// <summary>Missing slots up to the last held one or the end, not unrecoverable ones.</summary>
    public IntervalSet Gaps => FirstGap is { } gap
        ? IntervalSet.Of(new SeqRange(gap.First, Math.Max(gap.Last, Holdings.Last)))
            .Except(Holdings.Islands)
        : IntervalSet.Empty;

    /// <summary>Those of the offered slots that are not held, and would count.</summary>
    public IntervalSet Lacking(IntervalSet offered)
    {
        var lacking = offered.Except(Holdings.Covered);
        return (Lost.IsEmpty ? lacking : lacking.Union(offered.Intersect(Lost)))
            .Within(1, End - 1);
    }

    /// <summary>The next slot to deliver; unrecoverable slots are skipped.</summary>
    public long NextToDeliver => Lost.NextOutside(Math.Max(Delivered + 1, Floor));

    /// <summary>Whether the log has had entries, and none of them waits for delivery.</summary>
    public bool IsAllDelivered => Delivered > 0 && Delivered == Holdings.Last;

    public EntryId HeadId { get; private set; }

    public long Delivered { get; private set; }

    public EntryId DeliveredId { get; private set; }

    /// <inheritdoc cref="LogRecord.ImpliedAt"/>
    public long ImpliedAt { get; set; }

    public LogClosure? Closure { get; private set; }

    /// <summary>
    /// The first slot that the topic's policy revokes; beyond every slot, if none.
    /// </summary>
    public long PolicyEnd { get; private set; } = long.MaxValue;

    /// <summary>
    /// The first slot that does not count; beyond every slot while the log is open.
    /// </summary>
    public long End => Math.Min(PolicyEnd, Closure?.Slot ?? long.MaxValue);

    /// <summary>As <see cref="End"/>, for digests and the store: null while open.</summary>
    public long? ClosedAt => End == long.MaxValue ? null : End;

    public LogRecord Record => new()
    {
        Log = Log,
        Floor = Floor,
        FloorMax = FloorMax,
        Lost = Lost,
        Skipped = Skipped,
        Head = Holdings.Head,
        HeadId = HeadId,
        Delivered = Delivered,
        DeliveredId = DeliveredId,
        ImpliedAt = ImpliedAt,
        Closure = Closure,
        PolicyEnd = PolicyEnd,
    };

    /// <summary>The same state in less memory; null if packing would lose any part of it.</summary>
    public PackedLog? Packed =>
        CanGoOn && IsAllDelivered && DeliveredId == HeadId && FloorMax == Floor
        && Lost.IsEmpty && Skipped.IsEmpty && ExpectedHead is null && FirstNeeded == 1
            ? new(Log, Holdings, HeadId, ImpliedAt)
            : null;

    /// <summary>Whether its author may append: the log is open, and has no gap.</summary>
    public bool CanGoOn => ClosedAt is null && Holdings.Islands.IsEmpty;

    /// <summary>
    /// Whether the log has no digest: nothing is held and nothing is proven, or the policy revokes
    /// all of it.
    /// </summary>
    public bool IsEmpty => PolicyEnd <= 1 || (Holdings.Last == 0 && Closure is null);

    /// <summary>Whether none of its entries can be served.</summary>
    public bool HoldsNothing => Holdings.Slots == 0 && Held.IsEmpty;

    /// <summary>Whether there is anything to store about the log.</summary>
    public bool IsKnown => Holdings.Last > 0 || ClosedAt is not null || !Skipped.IsEmpty;

    /// <summary>Digest of the log.</summary>
    /// <param name="disputed">
    /// Of a policy log: the revocations past its end that are held here. They still count.
    /// </param>
    public LogDigest DigestWith(Entry[] disputed) => new(
        Log,
        Holdings.Lowest(WireLimits.RangesMax), // All that peers are ever shown.
        HeadId.Hash.Prefix,
        ClosedAt,
        LogDigest.DigestOf(
            HeadId,
            _islands.Count + disputed.Length == 0
                ? []
                : _islands.Select(i => KeyValuePair.Create(i.Key, i.Value.Id))
                    .Concat(disputed.Select(e => KeyValuePair.Create(e.Header.Seq, e.Id))),
            ClosedAt));

    /// <summary>Replaces all that is stored of the log.</summary>
    public void Load(LogRecord record, IEnumerable<OutOfOrderEntry> islands)
    {
        (HeadId, Closure) = (record.HeadId, record.Closure);
        (Delivered, DeliveredId) = (record.Delivered, record.DeliveredId);
        (PolicyEnd, Skipped) = (record.PolicyEnd, record.Skipped);
        ImpliedAt = record.ImpliedAt;
        (Floor, FloorMax) = (record.Floor, record.FloorMax);
        _lost = record.Lost.IsEmpty
            ? null
            : new(Log, record.Lost, islands.Where(edge => edge.Dot.Seq <= record.Head));
        _islands = _islands.Clear();
        foreach (var entry in islands.Where(island => island.Dot.Seq > record.Head))
        {
            _islands = _islands.Add(entry.Dot.Seq, entry);
        }

        var aboveGaps = _islands.IsEmpty
            ? IntervalSet.Empty
            : IntervalSet.Of(_islands.Keys.Select(seq => new SeqRange(seq, seq)));
        Holdings = new(ServedFrom, record.Head, aboveGaps);
        ExpectedHead = ExpectedHead?.Header.Seq > Holdings.Head ? ExpectedHead : null;
        Absorb();
        _wasDamaged = BrokenRule is not null;
    }

    /// <summary>The id in a slot, where it is known without reading the store.</summary>
    public EntryId? IdAt(long seq) =>
        seq == Holdings.Head && HeadId != EntryId.None ? HeadId
        : seq == Delivered && DeliveredId != EntryId.None ? DeliveredId
        : _islands.TryGetValue(seq, out var entry) ? entry.Id
        : _lost?.IdAt(seq);

    /// <summary>Whether delivery skipped this slot, because no peer could serve it.</summary>
    public bool IsMissed(long seq) => Lost.Contains(seq) && seq <= Delivered && seq >= FloorMax;

    public bool Holds(long seq) => Holdings.Contains(seq)
        || (seq >= Floor && seq < Holdings.Floor && !Lost.Contains(seq));

    /// <summary>Whether this entry contradicts what is held or proven beside it.</summary>
    public bool Contradicts(Header header, EntryId id) =>
        (IdAt(header.Seq - 1) is { } before && before != header.Prev)
        || (_islands.TryGetValue(header.Seq + 1, out var after) && after.Prev != id)
        || _lost?.Denies(header.Seq, id) == true
        || (Closure is { Proof: var (first, second) }
            && (Denies(first, header.Seq, id) || Denies(second, header.Seq, id)));

    public void Add(Header header, EntryId id)
    {
        var seq = header.Seq;
        Invariant.Holds(!Holds(seq), $"{header.Dot} was added twice");
        Invariant.Holds(seq >= Floor, $"{header.Dot} was added below the floor");
        Invariant.Holds(seq < End, $"{header.Dot} was added past its closure");
        Invariant.Holds(header.Log == Log, $"{header.Dot} was added to {Log}");
        Invariant.Holds(!Contradicts(header, id), $"{header.Dot} was added across a fork");
        var head = Holdings.Head;
        if (_lost?.Find(header, id) == true)
        {
            // Where a closure lies in unrecoverable slots, the head may be one of them.
            HeadId = seq == head ? id : HeadId;
            Holdings = new(ServedFrom, head, Holdings.Islands);
        }
        else if ((Holdings = Holdings.Add(seq)).Head == head)
        {
            _islands = _islands.Add(seq, new(header.Dot, id, header.Prev));
        }
        else
        {
            HeadId = id;
            ExpectedHead = ExpectedHead?.Header.Seq > Holdings.Head ? ExpectedHead : null;
            Absorb();
        }

        Invariant.Holds(Holds(seq), $"{header.Dot} was added but is not held");
        Invariant.Holds(
            Holdings.Head == head || seq == head + 1, $"{header.Dot} moved the head over a gap");
        Invariant.Holds(seq != Holdings.Head || HeadId == id, $"{Log} has another id at its head");
        CheckRules();
    }

    public void Deliver(long seq, EntryId id)
    {
        Invariant.Holds(seq == NextToDeliver, $"{Log}#{seq} was delivered after #{Delivered}");
        Invariant.Holds(seq <= Holdings.Head, $"{Log}#{seq} was delivered but is not held");
        Invariant.Holds(seq > Delivered && Holds(seq), $"{Log}#{seq} is delivered, lost or gone");
        (Delivered, DeliveredId) = (seq, id);
    }

    /// <summary>
    /// Gives up the lowest gap, which no peer serves: delivery goes on above it, and a log that
    /// ends in it is complete.
    /// </summary>
    public void LoseGap()
    {
        var gap = FirstGap ?? throw new InvariantException($"{Log} has no gap to lose");
        Invariant.Holds(!Holds(gap.First) && !Holds(gap.Last), $"{Log} gives up held slots");
        _lost ??= new(Log);
        _lost.Add(
            gap,
            HeadId == EntryId.None ? null : new(new(Log, Holdings.Head), HeadId, EntryId.None),
            _islands.TryGetValue(gap.Last + 1, out var above) ? above : null);
        (Holdings, HeadId) = (new(ServedFrom, gap.Last, Holdings.Islands), EntryId.None);
        Absorb();
        if (ClosedAt is null && HeadId == EntryId.None && ExpectedHead is { } head)
        {
            (HeadId, ExpectedHead) = (head.Id, null);
        }

        CheckRules();
    }

    /// <summary>Skips the slots after the last held one, up to this; returns how many.</summary>
    public long SkipUpTo(long seq)
    {
        var before = Skipped.Slots;
        Skipped = seq > Holdings.Last ? Skipped.Add(new(Holdings.Last + 1, seq)) : Skipped;
        return Skipped.Slots - before;
    }

    /// <summary>
    /// The floor that deletes the last entry too; 0 while an entry waits for delivery. A closed
    /// log keeps its last entry, from which new peers learn the id before the end.
    /// </summary>
    public long IdleFloor => NextToDeliver > Holdings.Head && Holdings.Islands.IsEmpty
        ? Holdings.Head + (ClosedAt is null ? 1 : 0)
        : 0;

    /// <summary>The highest floor that keeps the last delivered entry.</summary>
    public long FloorMost => Math.Max(1, Math.Min(Delivered, Holdings.Head));

    /// <summary>Drops all entries below this slot, and returns how many.</summary>
    public long Trim(long floor)
    {
        Invariant.Holds(
            floor > Floor && (floor <= FloorMost || floor == IdleFloor),
            $"{Log} cannot be trimmed to {floor}: {Holdings}");
        var (before, next) = (Held.Within(1, floor - 1).Slots, NextToDeliver);
        (Floor, FloorMax) = (floor, Math.Max(floor, FloorMax));
        _lost?.Keep(floor, Dot.SeqMax);
        Holdings = new(ServedFrom, Holdings.Head, Holdings.Islands);
        Invariant.Holds(NextToDeliver == next, $"{Log}#{next} was deleted before its delivery");
        CheckRules();
        return before;
    }

    /// <summary>
    /// Drops all slots below this one in a memory topic, whether they are delivered, held or
    /// missing. Returns how many were held.
    /// </summary>
    public long Expire(long floor)
    {
        FloorMax = Math.Max(FloorMax, floor);
        var first = Math.Min(floor, End);
        if (first <= Floor)
        {
            return 0;
        }

        var held = Held.Within(1, first - 1).Slots;
        var head = Math.Max(Holdings.Head, first - 1);
        var headId = IdAt(head) ?? EntryId.None;
        Floor = first;
        Skipped = Skipped.Within(first, Dot.SeqMax);
        _lost?.Keep(first, Dot.SeqMax);
        Holdings = new(ServedFrom, head, Holdings.Islands);
        Absorb();
        HeadId = Holdings.Head == head ? headId : HeadId;
        CheckRules();
        return held;
    }

    /// <summary>
    /// Skips some slots after the last held one. Any author can name such slots, so only a few of
    /// those that were skipped before are kept.
    /// </summary>
    public void Skip(IntervalSet slots) =>
        Skipped = IntervalSet.Of([.. Enumerable.Take(Skipped, SkippedRangesMax), .. slots]);

    /// <summary>
    /// Takes the lower closure; <paramref name="idBefore"/> is the id just before it. Returns how
    /// many delivered entries it disputes.
    /// </summary>
    public long Close(LogClosure closure, EntryId? idBefore)
    {
        Invariant.Holds(closure.Slot < End, $"the closure of {Log} was raised");
        Invariant.Holds(
            closure.Log == Log && closure.Slot == closure.Proof.Slot,
            $"{Log} was closed at slot {closure.Slot} without a proof");
        Closure = LogClosure.Merge(Closure, closure);
        return Cut(idBefore);
    }

    /// <summary>
    /// Revokes the log from this slot on; <paramref name="idBefore"/> is the id just before it.
    /// Returns how many delivered entries that takes away.
    /// </summary>
    public long Revoke(long end, EntryId? idBefore)
    {
        Invariant.Holds(end < PolicyEnd, $"the policy's end of {Log} was raised");
        PolicyEnd = end;
        return Cut(idBefore);
    }

    /// <summary>
    /// Raises the policy's end. <paramref name="stored"/> are the entries from the former end on
    /// that the store still has, in order; they are delivered again.
    /// </summary>
    public void Reopen(long end, IEnumerable<OutOfOrderEntry> stored)
    {
        Invariant.Holds(end > PolicyEnd, $"the policy's end of {Log} was not raised");
        PolicyEnd = end;
        foreach (var entry in stored.Where(e => e.Dot.Seq < End))
        {
            Holdings = Holdings.Add(entry.Dot.Seq);
            _islands = _islands.Add(entry.Dot.Seq, entry);
            Absorb();
        }

        // Retention had deleted these before the revocation lowered the floor.
        while (End > FloorMax && FirstGap?.First < FloorMax)
        {
            LoseGap();
        }

        CheckRules();
    }

    private long Cut(EntryId? idBefore)
    {
        var delivered = Delivered;
        foreach (var seq in _islands.Keys.Where(s => s >= End).ToArray())
        {
            _islands = _islands.Remove(seq);
        }

        var head = Math.Min(Holdings.Head, End - 1);
        if (End <= Floor)
        {
            // All entries that count were trimmed: they are requested again, from a lower floor.
            // The last one is enough, unless the log is deleted in whole segments.
            var isAtSegment = FloorMax == SegmentLength.FloorAt(FloorMax);
            Floor = Math.Max(1, isAtSegment ? SegmentLength.FloorAt(End - 1) : End - 1);
            head = Floor - 1;
        }

        _lost?.Keep(Floor, End - 1);
        var isLower = head < Holdings.Head;
        Holdings = new(
            ServedFrom, Math.Max(head, ServedFrom - 1), Holdings.Islands.Within(1, End - 1));
        if (isLower)
        {
            HeadId = Holdings.Head < Holdings.Floor ? EntryId.None : idBefore
                ?? throw new InvariantException($"the id before the closure of {Log} is unknown");
        }

        if (Delivered >= End)
        {
            Delivered = End - 1;
            DeliveredId = Holdings.Head == Delivered ? HeadId : EntryId.None;
        }

        CheckRules();
        return delivered - Delivered;
    }

    private void CheckRules() =>
        Invariant.Holds(BrokenRule is null || _wasDamaged, $"{Log} {BrokenRule}");

    /// <summary>The rules that hold between all changes of a log; null if none is broken.</summary>
    private string? BrokenRule =>
        Floor > FloorMax ? "has a floor that it has not recorded"
        : Holdings.Floor != ServedFrom ? "shows slots that are deleted or lost"
        : !Lost.IsEmpty && Lost[0].First < Floor ? "has lost slots below its floor"
        : _islands.IsEmpty != Holdings.Islands.IsEmpty ? "shows other slots above gaps than it has"
        : Math.Max(Holdings.Last, Delivered) >= Math.Max(1, End) ? "counts slots past its end"

        // A closure below the floor lowers the head, but not to what was delivered and deleted.
        : Delivered > Holdings.Head && Delivered >= FloorMax ? "has delivered slots that it lacks"
        : null;

    /// <summary>Drops out-of-order entries that the head has reached.</summary>
    private void Absorb()
    {
        while (_islands.Count > 0 && _islands.First() is var (next, entry)
            && next <= Holdings.Head)
        {
            HeadId = entry.Id;
            _islands = _islands.Remove(next);
        }
    }

    private long ServedFrom => Math.Max(Floor, Lost.Last + 1);

    /// <summary>
    /// Whether a proven header claims another id for this slot, by sitting in it or naming it.
    /// </summary>
    private static bool Denies(SignedHeader proven, long seq, EntryId id) =>
        (proven.Header.Seq == seq && proven.Id != id)
        || (proven.Header.Seq == seq + 1 && proven.Header.Prev != id);
}
