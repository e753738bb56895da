using System.Collections.Immutable;
using Gossip.Actors.Entities;

namespace Gossip.Actors.Features.Entities.History;

/// <summary>A beginning of each log, without the slots that delivery skipped.</summary>
/// <param name="Logs">By the digest of the log, as in <see cref="EventId"/>.</param>
internal sealed record Frontier(ImmutableSortedDictionary<UInt128, IntervalSet> Logs)
{
    public static readonly Frontier Empty =
        new(ImmutableSortedDictionary<UInt128, IntervalSet>.Empty);

    /// <summary>All slots up to these, which are of different logs.</summary>
    public static Frontier UpTo(IEnumerable<SeenLog> heads) => new(
        heads.ToImmutableSortedDictionary(head => head.Log, head => IntervalSet.UpTo(head.Seq)));

    /// <summary>The last slot before the first one that it lacks.</summary>
    public long HeadOf(UInt128 log) => Of(log).NextOutside(1) - 1;

    public bool Contains(UInt128 log, long seq) => Of(log).Contains(seq);

    public bool Contains(SeenLog slot) => Contains(slot.Log, slot.Seq);

    public bool Contains(Frontier other) =>
        other.Logs.All(log => log.Value.Except(Of(log.Key)).IsEmpty);

    /// <summary>Whether it has this slot or a later one of its log.</summary>
    public bool Reaches(SeenLog slot) => Of(slot.Log).Last >= slot.Seq;

    public Int128 CountEntries() => Logs.Values.Aggregate(Int128.Zero, (n, log) => n + log.Slots);

    public Frontier Add(UInt128 log, long seq) =>
        new(Logs.SetItem(log, Of(log).Add(new(seq, seq))));

    /// <summary>Without the slots of a log below a floor.</summary>
    public Frontier From(UInt128 log, long floor) =>
        new(Logs.SetItem(log, Of(log).Within(floor, Dot.SeqMax)));

    /// <summary>Without the slots of a log from an end on.</summary>
    public Frontier Before(UInt128 log, long end) =>
        new(Logs.SetItem(log, Of(log).Intersect(IntervalSet.UpTo(end - 1))));

    public Frontier Intersect(Frontier other) => new(Logs.ToImmutableSortedDictionary(
        log => log.Key, log => log.Value.Intersect(other.Of(log.Key))));

    public Frontier Union(Frontier other) => new(Logs.SetItems(other.Logs.Select(
        log => KeyValuePair.Create(log.Key, log.Value.Union(Of(log.Key))))));

    /// <summary>The slot before each floor of retention at which a log begins.</summary>
    public IEnumerable<SeenLog> BelowFloors(SegmentLength segmentLength) =>
        from log in Logs
        from range in log.Value
        where range.First == segmentLength.FloorAt(range.First)
        select new SeenLog(log.Key, range.First - 1);

    private IntervalSet Of(UInt128 log) => Logs.GetValueOrDefault(log, IntervalSet.Empty);
}
