using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>Offers of one peer in one topic, and the request that runs with it.</summary>
internal sealed class PeerOffers
{
    /// <summary>Logs that one peer may offer at once; a round brings the rest.</summary>
    private const int OffersMax = 65_536;

    /// <summary>
    /// Ranges above gaps that are kept, divided among the logs of a peer: 16 bytes each.
    /// </summary>
    public const int RangesMax = 1 << 18;

    public SortedDictionary<LogId, IntervalSet> Offers { get; } = [];

    /// <summary>Logs of which the peer announced a head that we lacked.</summary>
    public HashSet<LogId> Announced { get; } = [];

    /// <summary>The last log that was asked for.</summary>
    public LogId? Last { get; set; }

    /// <summary>Logs whose proof is to be requested, and where the peer closed them.</summary>
    public SortedDictionary<LogId, long> Proofs { get; } = [];

    public SortedDictionary<LogId, ImmutableArray<long>> Probes { get; } = [];

    public Dictionary<LogId, long> Agreed { get; } = [];

    public SpeculativeRequests Speculative { get; } = new();

    public PendingPull? Running { get; set; }

    /// <summary>Time for the answer to a small request: then another peer may be asked, too.
    /// </summary>
    public required TimeSpan Patience { get; init; }

    /// <summary>Whether nothing can be requested now.</summary>
    public bool IsIdle => Running is not null
        || (Offers.Count == 0 && Proofs.Count == 0 && Probes.Count == 0 && Speculative.IsEmpty);

    /// <summary>Whether the running request wants any of these slots.</summary>
    public bool IsAsked(LogId log, IntervalSet slots) =>
        Running?.Overlaps([WantedEntries.EntriesOf(log, slots)]) == true;

    public bool IsOverdue(TimeSpan now) =>
        Running is { IsSmall: true } pull && now >= pull.LateAt;

    /// <summary>Records the slots of a digest up to this one, and its closure if it is news.
    /// </summary>
    public void Add(LogDigest digest, long last, TopicState topic)
    {
        if (Offers.Count >= OffersMax && !Offers.ContainsKey(digest.Log))
        {
            return;
        }

        // A head that waited for its grace may be older than what a round showed since.
        var rangesMax = RangesMax / (Offers.Count + 1);
        var held = digest.Holdings.Lowest(rangesMax);
        var slots = held.Held.Within(1, last);
        var offered = Offers.GetValueOrDefault(digest.Log, IntervalSet.Empty)
            .Within(held.Floor, Dot.SeqMax).Union(slots);
        Offers[digest.Log] = offered.Count > rangesMax ? slots : offered;
        if (digest.ClosedAt is { } slot && slot < topic.EndOf(digest.Log))
        {
            Proofs[digest.Log] = slot;
        }
    }

    /// <summary>All offers; those after the last log that was asked for come first.</summary>
    public KeyValuePair<LogId, IntervalSet>[] InTurn()
    {
        var later = new LogRange(Last, null);
        return
        [
            .. Offers.Where(offer => later.Contains(offer.Key)),
            .. Offers.Where(offer => !later.Contains(offer.Key)),
        ];
    }
}

/// <summary>
/// A pull that waits for its answer, until it is due; from another time on it is late. IsHope: the
/// peer did not offer its slots.
/// </summary>
internal sealed record PendingPull(
    long Number, ImmutableArray<WantedEntries> Wants, bool IsHope, TimeSpan LateAt, TimeSpan Due)
{
    /// <summary>More entries take long, and a second answer would cost too much.</summary>
    private const int SmallMax = 16;

    public bool IsSmall => !IsHope && Wants.Sum(want => want.Entries.Slots) <= SmallMax;

    /// <summary>Whether it asks for some of these entries.</summary>
    public bool Overlaps(ImmutableArray<WantedEntries> wants) => Wants.Any(mine => wants.Any(
        want => want.Log == mine.Log && !want.Entries.Intersect(mine.Entries).IsEmpty));
}

/// <summary>Slots requested from any peer now.</summary>
internal sealed class RequestedSlots
{
    private readonly Dictionary<LogId, IntervalSet> _slots = [];

    public RequestedSlots(IEnumerable<WantedEntries> wants) => Add(wants);

    public void Add(IEnumerable<WantedEntries> wants)
    {
        foreach (var want in wants)
        {
            _slots[want.Log] = Of(want.Log).Union(want.Entries);
        }
    }

    public IntervalSet Of(LogId log) => _slots.GetValueOrDefault(log, IntervalSet.Empty);
}
