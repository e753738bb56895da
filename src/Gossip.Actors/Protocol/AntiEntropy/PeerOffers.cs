using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>Offers of one peer in one topic, and the requests that run with it.</summary>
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

    /// <summary>Empty answers in a memory topic since the offers were last dropped.</summary>
    public int EmptyAnswers { get; set; }

    public required PullPipeline Pipeline { get; init; }

    /// <summary>The time that the handshake with the peer took.</summary>
    public required TimeSpan RoundTrip { get; init; }

    /// <summary>Whether nothing can be requested now.</summary>
    public bool IsIdle => !Pipeline.HasRoom
        || (Offers.Count == 0 && Proofs.Count == 0 && Probes.Count == 0 && Speculative.IsEmpty);

    /// <summary>Whether a running request wants any of these slots.</summary>
    public bool IsAsked(LogId log, IntervalSet slots) =>
        Pipeline.Running.Any(pull => pull.Overlaps([WantedEntries.EntriesOf(log, slots)]));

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
