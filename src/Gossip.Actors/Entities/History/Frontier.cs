using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Entities.History;

/// <summary>A beginning of each log, without the slots that delivery skipped.</summary>
/// <param name="Logs">By the digest of the log, as in <see cref="EventId"/>.</param>
internal sealed record Frontier(ImmutableSortedDictionary<UInt128, IntervalSet> Logs)
{
    public static readonly Frontier Empty =
        new(ImmutableSortedDictionary<UInt128, IntervalSet>.Empty);

    /// <summary>The last slot before the first one that it lacks.</summary>
    public long HeadOf(UInt128 log) => Of(log).NextOutside(1) - 1;

    public bool Contains(UInt128 log, long seq) => Of(log).Contains(seq);

    public Int128 CountEntries() => Logs.Values.Aggregate(Int128.Zero, (n, log) => n + log.Slots);

    public Frontier Add(UInt128 log, long seq) =>
        new(Logs.SetItem(log, Of(log).Add(new(seq, seq))));

    /// <summary>Without the slots of a log below a floor.</summary>
    public Frontier From(UInt128 log, long floor) =>
        new(Logs.SetItem(log, Of(log).Within(floor, Dot.SeqMax)));

    public Frontier Intersect(Frontier other) => new(Logs.ToImmutableSortedDictionary(
        log => log.Key, log => log.Value.Intersect(other.Of(log.Key))));

    public Frontier Union(Frontier other) => new(Logs.SetItems(other.Logs.Select(
        log => KeyValuePair.Create(log.Key, log.Value.Union(Of(log.Key))))));

    /// <summary>Logs that begin at a floor of retention, which the other does not reach.</summary>
    public IEnumerable<UInt128> TrimmedBeyond(Frontier other) =>
        from log in Logs
        where log.Value.Any(range => range.First == Segment.FloorAt(range.First)
            && !other.Contains(log.Key, range.First - 1))
        select log.Key;

    private IntervalSet Of(UInt128 log) => Logs.GetValueOrDefault(log, IntervalSet.Empty);
}
