using System.Collections.Immutable;

namespace Gossip.Actors.Entities.History;

/// <summary>A beginning of each log: all its entries up to a sequence number.</summary>
/// <param name="Heads">By the digest of the log, as in <see cref="EventId"/>.</param>
internal sealed record Frontier(ImmutableSortedDictionary<UInt128, long> Heads)
{
    public static readonly Frontier Empty = new(ImmutableSortedDictionary<UInt128, long>.Empty);

    public long HeadOf(UInt128 log) => Heads.GetValueOrDefault(log);

    public bool Contains(UInt128 log, long seq) => seq >= 1 && seq <= HeadOf(log);

    public Int128 CountEntries() => Heads.Values.Aggregate(Int128.Zero, (sum, head) => sum + head);

    public Frontier Intersect(Frontier other) => new(Heads.ToImmutableSortedDictionary(
        log => log.Key, log => Math.Min(log.Value, other.HeadOf(log.Key))));

    public Frontier Union(Frontier other) =>
        new(Heads.SetItems(other.Heads.Where(log => log.Value > HeadOf(log.Key))));
}
