using System.Collections.Immutable;
using System.ComponentModel;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Everything the store keeps about one log besides its entries, as it stands after a commit.
/// Head and delivered ids spare a restart from reading the log.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LogRecord
{
    public required LogId Log { get; init; }

    /// <summary>The lowest slot that is kept; the store forgets what lies below.</summary>
    public long Floor { get; init; } = 1;

    /// <summary>
    /// The highest floor there ever was. A closure may lower the floor, and entries below this one
    /// come back; they are not delivered again.
    /// </summary>
    public long FloorMax { get; init; } = 1;

    /// <summary>
    /// Slots above the floor, and below something held, that no peer could serve.
    /// </summary>
    public IntervalSet Lost { get; init; } = IntervalSet.Empty;

    /// <summary>
    /// Slots that an operator skipped while nothing was held above them. Entries of other logs do
    /// not wait for them. Peers are not told, because nothing proves that these slots exist.
    /// </summary>
    public IntervalSet Skipped { get; init; } = IntervalSet.Empty;

    /// <summary>The contiguous head.</summary>
    public long Head { get; init; }

    public EntryId HeadId { get; init; }

    /// <summary>Delivered, in causal order, up to here.</summary>
    public long Delivered { get; init; }

    public EntryId DeliveredId { get; init; }

    /// <summary>
    /// A slot that a delivered entry of another log implies, or 0. While it is the last delivered
    /// one, clocks need not name this log; see <see cref="ImpliedLogs"/>.
    /// </summary>
    internal long ImpliedAt { get; init; }

    public LogClosure? Closure { get; init; }

    /// <summary>
    /// The first slot that the policy revokes; beyond every slot, if none. It rises when the
    /// revocation becomes void. Withdrawn entries are then placed again, and read as late.
    /// </summary>
    public long PolicyEnd { get; init; } = long.MaxValue;

    /// <summary>
    /// Slots next to unrecoverable ones, up to the head. An unrecoverable entry that still arrives
    /// must fit the entries there.
    /// </summary>
    public IEnumerable<long> Edges => Lost
        .SelectMany(r => new[] { r.First - 1, r.Last + 1 })
        .Where(seq => seq >= Floor && seq <= Head)
        .Distinct();

    /// <summary>The first slot that does not count; null while the log is open.</summary>
    public long? ClosedAt => Closure is null && PolicyEnd == long.MaxValue
        ? null
        : Math.Min(PolicyEnd, Closure?.Slot ?? long.MaxValue);
}

/// <summary>
/// An entry's place in this node's recorded order of delivery; it rises within a topic.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct DeliveryPosition(Dot Dot, long Position)
{
    /// <summary>Whether the entry arrived after delivery had skipped its slot.</summary>
    public bool IsLate { get; init; }

    /// <summary>
    /// When its author wrote it, in Unix milliseconds; 0 for late ones. Not stored: only metrics
    /// need it.
    /// </summary>
    public long WrittenAt { get; init; }
}

/// <summary>
/// One transaction of one topic: all of it, or none. An own entry's number, its bytes and the
/// holdings change together, before any acknowledgement and before the first byte to a peer.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TopicCommit
{
    public required TopicId Topic { get; init; }

    /// <summary>Numbers the commits of one state machine; answers carry it.</summary>
    public required long Number { get; init; }

    /// <summary>Arrival time of its entries, by this node's clock, in Unix milliseconds.</summary>
    public long Arrived { get; init; }

    public ImmutableArray<Entry> Entries { get; init; } = [];

    /// <summary>The ages with which entries were copied from members; null if none was.</summary>
    internal IReadOnlyDictionary<Dot, EntryAge>? Ages { get; init; }

    /// <summary>Replaces what was stored of these logs.</summary>
    public ImmutableArray<LogRecord> Logs { get; init; } = [];

    public ImmutableArray<DeliveryPosition> Placements { get; init; } = [];

    /// <summary>Publish keys of entries in this commit.</summary>
    public ImmutableArray<PublishKeyRecord> Keys { get; init; } = [];

    /// <summary>Publish keys of this node's own entries that peers sent back.</summary>
    internal ImmutableArray<RecoveredPublishKey> RecoveredKeys { get; init; } = [];

    /// <summary>
    /// Entries of policy logs, also those past the end of their log: a topic's state machine starts
    /// from all that were ever held.
    /// </summary>
    public ImmutableArray<Entry> Policies { get; init; } = [];

    /// <summary>
    /// Statements that erase entries, held or not: a topic's state machine starts from them.
    /// </summary>
    public ImmutableArray<Erasure> Erasures { get; init; } = [];

    /// <summary>Statements of this or an earlier commit that are no longer kept.</summary>
    public ImmutableArray<Erasure> ErasuresDropped { get; init; } = [];

    /// <summary>
    /// Erased entries of logs that the store knows, whether it holds the entries or not. Each
    /// replaces the tombstone of its slot, and retention never deletes it.
    /// </summary>
    public ImmutableArray<Entry> Tombstones { get; init; } = [];

    /// <summary>
    /// Erasures whose short form replaces the payloads of held entries, unless a lower form stands
    /// there already. No byte of the payloads may be left in the store.
    /// </summary>
    public ImmutableArray<Erasure> Erased { get; init; } = [];

    /// <summary>Erasures of some messages of held entries, which only built-in stores apply.
    /// </summary>
    internal ImmutableArray<Erasure> PartlyErased { get; init; } = [];

    /// <summary>
    /// Held entries that get their payloads back and lose their tombstones, because their erasure
    /// no longer counts. Topic actors then start again, as after a closure.
    /// </summary>
    public ImmutableArray<Entry> Restored { get; init; } = [];

    /// <summary>The last headers of logs that peers had deleted before they came here.</summary>
    public ImmutableArray<SignedHeader> DeletedHeads { get; init; } = [];

    /// <summary>Replaces <see cref="TopicRecord.Unconfirmed"/>; null: no change.</summary>
    public ImmutableArray<Did>? Unconfirmed { get; init; }

    /// <summary>
    /// A subscription to create at position 0. Only databases support it, and only in a join.
    /// </summary>
    internal string? NewSubscription { get; init; }

    /// <summary>The monotonic time, by which the entries of a memory topic age.</summary>
    internal TimeSpan Elapsed { get; init; }

    /// <summary>Positions to skip, because a peer has revealed lost commits.</summary>
    internal SeqRange? PositionGap { get; init; }

    /// <summary>
    /// The last of some positions that stay empty for entries which the peers had deleted before
    /// this node got them. The store treats them like the positions of entries that it has deleted.
    /// </summary>
    internal long? LastMissed { get; init; }

    /// <summary>Logs of a memory topic to remove completely, before all other changes.</summary>
    internal ImmutableArray<LogId> Forgotten { get; init; } = [];

    /// <summary>What a memory topic writes to disk first; null unless its policy changes.</summary>
    internal TopicCommit? DiskPart { get; init; }

    /// <summary>The incarnation this node writes under from now on; null: no change.</summary>
    public ulong? OwnIncarnation { get; init; }

    /// <summary>The new floors of the logs that are trimmed, in the order of the trims.</summary>
    internal ImmutableArray<Dot> Floors { get; init; } = [];

    /// <summary>The logs whose end, lost slots or skipped slots change.</summary>
    internal ImmutableArray<LogId> Revised { get; init; } = [];

    /// <summary>Whether it adds no entries and no positions but those of this node's own.</summary>
    internal bool IsOwn { get; init; }

    /// <summary>
    /// Whether it does more than add and trim entries. A shared store cannot merge such a commit
    /// with those of other nodes.
    /// </summary>
    internal bool IsRevision => this is not
    {
        Revised: [], Policies: [], Erasures: [], ErasuresDropped: [], Tombstones: [], Erased: [],
        PartlyErased: [], Restored: [], DeletedHeads: [], RecoveredKeys: [], LastMissed: null,
    }
        || Placements.Any(placed => placed.IsLate);

    /// <summary>Whether it only asks a shared store what other nodes have written.</summary>
    internal bool OnlyFollows => this is { Entries: [], Placements: [], Floors: [] } && !IsRevision;
}

/// <summary>
/// An entry held above a gap, or beside an unrecoverable slot, without its content.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct OutOfOrderEntry(Dot Dot, EntryId Id, EntryId Prev);

/// <summary>Stored state from which a topic's state machine starts.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TopicRecord
{
    public required TopicId Topic { get; init; }

    public required TopicName Name { get; init; }

    /// <summary>
    /// Null before the first own entry, and after the store was copied or restored.
    /// </summary>
    public ulong? OwnIncarnation { get; init; }

    /// <summary>The last position given out.</summary>
    public long Position { get; init; }

    /// <summary>Positions that no entry gets, because lost commits may have used them.</summary>
    internal IntervalSet PositionGaps { get; init; } = IntervalSet.Empty;

    public ImmutableArray<LogRecord> Logs { get; init; } = [];

    public ImmutableArray<OutOfOrderEntry> Islands { get; init; } = [];

    /// <summary>Keys that the policy names, but that get no entries until they are confirmed.
    /// </summary>
    public ImmutableArray<Did> Unconfirmed { get; init; } = [];

    /// <summary>Every entry of a policy log that was ever held.</summary>
    public ImmutableArray<Entry> Policies { get; init; } = [];

    /// <summary>The statements that were stored and not dropped, oldest first.</summary>
    public ImmutableArray<Erasure> Erasures { get; init; } = [];

    /// <summary>The sums of the tombstones, for each log and signer.</summary>
    public ImmutableArray<ErasureTally> ErasureTallies { get; init; } = [];

    internal SegmentLength SegmentLength { get; init; }

    internal ClockRedundancy Redundancy { get; init; }

    /// <summary>All entries that a memory topic holds, in the order of their arrival.</summary>
    internal ImmutableArray<Entry> InMemory { get; init; } = [];

    /// <summary>Whether other nodes write to the same rows; see <see cref="StoreFollower"/>.
    /// </summary>
    internal bool IsShared { get; init; }

    /// <summary>What those nodes have erased since this one last loaded the topic.</summary>
    internal ImmutableArray<Erasure> ErasedByOthers { get; init; } = [];
}
