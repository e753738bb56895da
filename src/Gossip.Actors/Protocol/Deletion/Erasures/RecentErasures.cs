namespace Gossip.Actors.Protocol.Deletion.Erasures;

/// <summary>
/// The erasure statements that entries carried most recently. A statement waits here until its
/// entry and its permission have arrived. One that is dropped before is not lost: the node that
/// signed it holds the tombstone, and anti-entropy brings that.
/// </summary>
internal sealed class RecentErasures
{
    /// <summary>
    /// Most statements that wait, and most that are remembered after they were applied. Anyone can
    /// sign any number of them, and each takes about 400 bytes of memory.
    /// </summary>
    public const int Max = 1024;

    /// <summary>The most erasures that a topic can have in a store of release 0.1.0.</summary>
    private const int InheritedMax = 65_536;

    private readonly Dictionary<Dot, List<Statement>> _slots = [];
    private long _added;

    /// <param name="stored">The stored statements, oldest first.</param>
    /// <param name="isOnlyRecord">
    /// Whether a statement may be all that is left of an erasure: earlier releases wrote no
    /// tombstones, and retention may have deleted the entry. It is kept until it is applied.
    /// </param>
    public RecentErasures(IEnumerable<Erasure> stored, Func<Erasure, bool> isOnlyRecord)
    {
        var inherited = 0;
        foreach (var erasure in stored)
        {
            Add(erasure).IsInherited = isOnlyRecord(erasure) && inherited++ < InheritedMax;
        }
    }

    /// <summary>All statements, oldest first.</summary>
    public IEnumerable<Statement> All =>
        _slots.Values.SelectMany(slot => slot).OrderBy(statement => statement.Number);

    /// <summary>The statements that may be for an entry which another node is about to store.
    /// </summary>
    public IEnumerable<Statement> Waiting => _slots.Values.SelectMany(slot => slot)
        .Where(statement => !statement.IsApplied && !statement.IsReviewed);

    public IReadOnlyList<Statement> At(Dot dot) =>
        _slots.TryGetValue(dot, out var slot) ? slot : Array.Empty<Statement>();

    public Statement Add(Erasure erasure)
    {
        if (!_slots.TryGetValue(erasure.Dot, out var slot))
        {
            _slots.Add(erasure.Dot, slot = []);
        }

        slot.Add(new(erasure, ++_added));
        return slot[^1];
    }

    /// <summary>Removes and returns the oldest statements beyond the limits.</summary>
    /// <param name="isInUse">Whether the next commit still has to examine a slot.</param>
    public Statement[] Evict(Predicate<Dot> isInUse)
    {
        Statement[] evicted =
        [
            .. All.Where(s => (s.IsApplied || !s.IsInherited) && !isInUse(s.Erasure.Dot))
                .GroupBy(statement => statement.IsApplied)
                .SelectMany(statements => statements.SkipLast(Max)),
        ];
        foreach (var statement in evicted)
        {
            var slot = _slots[statement.Erasure.Dot];
            slot.Remove(statement);
            if (slot.Count == 0)
            {
                _slots.Remove(statement.Erasure.Dot);
            }
        }

        return evicted;
    }

    /// <summary>A statement, and what has become of it.</summary>
    internal sealed class Statement(Erasure erasure, long number)
    {
        public Erasure Erasure => erasure;

        public long Number => number;

        /// <summary>Whether the store has a tombstone for its entry.</summary>
        public bool IsApplied { get; set; }

        /// <summary>Whether it was compared with an entry that another node has stored.</summary>
        public bool IsReviewed { get; set; }

        public bool IsInherited { get; set; }
    }
}
