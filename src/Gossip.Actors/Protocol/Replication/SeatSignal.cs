using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Gives a topic what was read from the tables of other seats. It is answered when that is durable.
/// </summary>
internal abstract record SeatSignal(TopicId Topic, CallId Call) : Signal.Called(Topic, Call)
{
    public sealed record PageRead(TopicId Topic, CallId Call, SeatPage Page)
        : SeatSignal(Topic, Call)
    {
        /// <summary>Where the reading begins in logs whose history is beyond the node's limits.
        /// </summary>
        public ImmutableArray<Dot> Starts { get; init; } = [];
    }

    /// <summary>Is sent only after all seats were read, so that none has these entries.</summary>
    public sealed record GapsRead(TopicId Topic, CallId Call, ImmutableArray<SeatGap> Gaps)
        : SeatSignal(Topic, Call);
}

/// <summary>The entries and closures of one topic that were read from a seat together.</summary>
internal sealed record SeatPage(ImmutableArray<Entry> Entries, ImmutableArray<ClosureProof> Proofs)
{
    /// <summary>How old the entries are in that seat. It is null unless it was asked for.</summary>
    public IReadOnlyDictionary<Dot, EntryAge>? Ages { get; init; }
}

/// <summary>The slots of a log that a seat has deleted or given up.</summary>
/// <param name="Log">The log.</param>
/// <param name="Slots">The slots.</param>
/// <param name="DeletedHead">The log's last header, if the seat has none of its entries.</param>
internal sealed record SeatGap(LogId Log, IntervalSet Slots, SignedHeader? DeletedHead);
