namespace Gossip.Actors.Features.Latest.Rules;

/// <summary>
/// Computes the values of a latest-value topic from its delivered entries, by the rules in
/// docs/internals/latest-values.md. Each step calls <see cref="TryFollow"/>, then
/// <see cref="Apply"/> for the new entries, and then <see cref="TrySettle"/>. If a step fails, a
/// new instance must read all entries again.
/// </summary>
internal sealed class LatestState
{
    /// <summary>With this factor, snapshots add at most half to the bytes written.</summary>
    private const int GrowthFactor = 3;

    /// <summary>Keeps a topic with few keys from writing a snapshot for every few writes.</summary>
    private const int SlackBytes = 1024 * 1024;

    private static readonly Func<KeyValuePair<string, string>, KeyValuePair<string, string>, bool>
        SameHeader = (one, other) => one.Key == other.Key && one.Value == other.Value;

    private readonly LatestTable _table;
    private readonly AppliedSlots _slots = new();
    private readonly SnapshotAssembler _assembler;
    private readonly WriteCopier _copier;
    private readonly SnapshotCatalog _catalog;
    private readonly Dictionary<LogId, UncoveredLog> _uncovered = [];
    private LatestSnapshot? _newestSnapshot;

    /// <param name="table">Keeps its former values until the first step has ended.</param>
    /// <param name="copyValue">Decides where values are kept. The default is an array.</param>
    public LatestState(LatestTable table, ValueCopier? copyValue = null)
    {
        _copier = new(copyValue);
        _assembler = new(FindOrCopy);
        _table = table;
        _catalog = new(_slots);
    }

    /// <summary>Whether the first step has ended.</summary>
    public bool IsLoaded { get; private set; }

    public IReadOnlyList<LatestSnapshot> Counting { get; private set; } = [];

    /// <summary>What the counting snapshots cover together.</summary>
    public VectorClock Cover { get; private set; } = VectorClock.Zero;

    /// <summary>Whether entries are missing that no snapshot stands for.</summary>
    public bool HasGap => _slots.HasGapAbove(Cover);

    public bool UsesWithdrawn => Counting.Any(_catalog.IsWithdrawn);

    /// <inheritdoc cref="SnapshotCatalog.NeedsReplacement"/>
    public bool NeedsReplacement => _catalog.NeedsReplacement;

    public long UncoveredBytes => _uncovered.Values.Sum(log => log.Bytes);

    /// <summary>About the memory of the writes that were read but are not in the table yet.
    /// </summary>
    public long UnsettledBytes { get; private set; }

    /// <summary>The number of snapshot parts so far, which grows while a node writes one.</summary>
    public long PartsSeen { get; private set; }

    /// <inheritdoc cref="AppliedSlots.TryFollow"/>
    public bool TryFollow(StatusView.Delivery delivery, PolicyView? policy) =>
        _slots.TryFollow(delivery, policy);

    /// <inheritdoc cref="SnapshotCatalog.AddWithdrawn"/>
    public void AddWithdrawn(LatestSnapshot snapshot) => _catalog.AddWithdrawn(snapshot);

    /// <summary>Applies an entry, and returns how many of its messages were malformed.</summary>
    public int Apply(Entry entry)
    {
        _slots.Add(entry.Dot);
        var log = entry.Dot.Seq > Cover.Get(entry.Dot.Log) ? UncoveredOf(entry.Dot.Log) : null;
        log?.AddEntry(entry.Dot.Seq, entry.Size);
        var payloads = entry.PayloadsInPlace;
        var malformed = 0;
        var begunSnapshots = 0;
        for (var index = 0; index < payloads.Length; index++)
        {
            var payload = payloads[index];
            if (LatestHeaders.IsSnapshot(payload))
            {
                // Thousands of empty snapshots would fit into one entry, and each one would count.
                var isSurplus = SnapshotPart.Read(payload) is { Index: 0 } && ++begunSnapshots > 1;
                malformed += !isSurplus && TryAddPart(entry.Dot, payload) ? 0 : 1;
            }
            else if (log is not null && IsWrite(payload, entry.SignedHeader.Topic))
            {
                malformed += TryAddWrite(log, entry.Dot, index, payload) ? 0 : 1;
            }
        }

        return malformed;
    }

    /// <summary>
    /// Lets new snapshots take effect. Returns false if less is covered than before, because the
    /// writes in those slots are no longer in memory.
    /// </summary>
    public bool TrySettle()
    {
        _slots.FinishReading();
        var counting = _catalog.FindCounting();
        if (IsLoaded && counting.SequenceEqual(Counting))
        {
            return true;
        }

        var cover = SnapshotCatalog.CoverOf(counting);
        if (_slots.HasSlotBetween(cover, Cover))
        {
            return false;
        }

        Counting = counting;
        Cover = cover;
        DropCovered();
        _table.ReplaceAll(counting.SelectMany(WritesThatStand)
            .Concat(_uncovered.Values.SelectMany(log => log.Writes)));
        IsLoaded = true;
        UnsettledBytes = 0;
        _newestSnapshot = null;
        return true;
    }

    /// <summary>
    /// Returns when a node may write a due snapshot: 0 for one of the nodes that have published, 1
    /// for the others, and 2 for those that only read. Random waits alone would not keep nodes
    /// apart, because a large snapshot takes seconds to reach them.
    /// </summary>
    public int SnapshotTurnOf(Did node) => _uncovered.Keys.Min()?.Author == node ? 0
        : _uncovered.Keys.Any(log => log.Author == node) ? 1
        : 2;

    /// <summary>Returns the old deletions that a snapshot would omit.</summary>
    public IEnumerable<KeyedWrite> FindOmitted(DeletionHorizon horizon) =>
        _table.Values == _table.Winners.Count ? [] : _table.Winners.Where(horizon.Omits);

    public bool IsSnapshotDue(DeletionHorizon horizon)
    {
        var size = _table.Bytes - FindOmitted(horizon).Sum(write => (long)write.Bytes)
            + ((long)Cover.Components.Count * SnapshotCodec.LogBytes);
        return (NeedsReplacement || UncoveredBytes > (GrowthFactor * size) + SlackBytes) && !HasGap;
    }

    /// <summary>
    /// Returns a snapshot of the present state, or null if there is a gap. The snapshot would void
    /// the writes in that gap on all nodes.
    /// </summary>
    public SnapshotContent? DraftSnapshot(DeletionHorizon horizon, bool acceptsGap)
    {
        Invariant.Holds(IsLoaded, $"a snapshot was drafted before the entries were read");
        return HasGap && !acceptsGap
            ? null
            : new(_slots.Extend(Cover), [.. _table.List("", null).Where(w => !horizon.Omits(w))]);
    }

    /// <summary>The retry of a dead letter must not bring back a value that was deleted.</summary>
    private static bool IsWrite(Payload payload, TopicId topic) =>
        payload.HeaderOf(LatestHeaders.Key) is not null && !payload.IsRepublishedIn(topic);

    private IEnumerable<KeyedWrite> WritesThatStand(LatestSnapshot snapshot) => Counting.Count == 1
        ? snapshot.Writes
        : snapshot.Writes.Where(
            write => !Counting.Any(other => other != snapshot && other.Voids(write)));

    private UncoveredLog UncoveredOf(LogId log) =>
        _uncovered.TryGetValue(log, out var known) ? known : _uncovered[log] = new(log);

    private bool TryAddWrite(UncoveredLog log, Dot dot, int index, Payload payload)
    {
        if (KeyedWrite.Read(payload, new(log.Id, dot.Seq), index) is not { } read)
        {
            return false;
        }

        if (IsLoaded)
        {
            var write = _copier.Copy(read);
            log.Add(write);
            _table.Offer(write);
        }
        else
        {
            var freed = log.Add(FindOrCopy(read));
            UnsettledBytes = Math.Max(0, UnsettledBytes - freed);
        }

        return true;
    }

    /// <summary>
    /// A snapshot mostly repeats writes that are in memory already. Without this, it would double
    /// the memory of its topic.
    /// </summary>
    private KeyedWrite FindOrCopy(KeyedWrite write)
    {
        var known = IfSame(_table.Find(write.Key))
            ?? IfSame(_uncovered.GetValueOrDefault(write.Dot.Log)?.FindNewest(write.Key))
            ?? IfSame(_newestSnapshot?.Find(write.Key));
        UnsettledBytes += known is null ? write.MemoryBytes : 0;
        return known ?? _copier.Copy(write);

        KeyedWrite? IfSame(KeyedWrite? other) => other is not null && other.IsSame(write)
            && other.Content.Headers.SequenceEqual(write.Content.Headers, SameHeader)
            ? other
            : null;
    }

    private bool TryAddPart(Dot dot, Payload payload)
    {
        PartsSeen++;
        var isWellFormed = _assembler.TryAdd(dot, payload, out var whole);
        if (whole is not null)
        {
            _catalog.Add(whole);
            _newestSnapshot = whole;
        }

        return isWellFormed;
    }

    private void DropCovered()
    {
        _assembler.DropCovered(Cover);
        foreach (var (id, log) in _uncovered)
        {
            log.DropUpTo(Cover.Get(id));
            if (log.Bytes == 0)
            {
                _uncovered.Remove(id);
            }
        }
    }
}
