using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Latest state of a state machine, complete, so that the newest replaces the last. Status commands
/// show it, and the node decides by it.
/// </summary>
internal abstract record StatusView
{
    private StatusView()
    {
    }

    /// <summary>From the peer book: all known peers, connected or not.</summary>
    public sealed record Peers(ImmutableArray<PeerView> All) : StatusView
    {
        /// <summary>The peer of each link, oldest link first.</summary>
        internal ImmutableArray<Peer> Connected { get; init; } = [];

        /// <summary>Peers that were connected, and have been neither removed nor replaced.
        /// </summary>
        internal ImmutableArray<Peer> Absent { get; init; } = [];
    }

    /// <summary>From a session: why it ended, if an operator has to act.</summary>
    internal sealed record Problem(PeerProblem Seen) : StatusView;

    /// <summary>From the peer book: a peer was removed or replaced, and so has no problems.
    /// </summary>
    internal sealed record Departure(Did Peer) : StatusView
    {
        /// <summary>Whether it has no lasting disk, and has only been away for too long.</summary>
        public bool IsPresumed { get; init; }
    }

    /// <summary>
    /// From the peer exchange: this node and the others whose addresses are known; complete.
    /// </summary>
    public sealed record KnownPeers(ImmutableArray<PeerRecord> All) : StatusView;

    /// <summary>
    /// From the Akka cluster: its other members, and this node's own status; null while it is in
    /// none.
    /// </summary>
    public sealed record Cluster(
        ImmutableArray<ClusterMemberView> Others, string? Own) : StatusView;

    /// <summary>From the peer book: other processes that run with this node's key.</summary>
    public sealed record Twins(ImmutableArray<DuplicateIdentityView> All) : StatusView;

    /// <summary>
    /// From the version vectors: what is held of one topic, and what each peer last claimed.
    /// </summary>
    public sealed record Topic(
        TopicId Id,
        TopicName Name,
        ImmutableSortedDictionary<LogId, LogDigest> Rows,
        ImmutableArray<LagView> Lags) : StatusView
    {
        internal Topic(TopicId id, TopicName name, DigestTable table, ImmutableArray<LagView> lags)
            : this(id, name, DigestTable.Empty.Unpack(), lags) => Table = table;

        /// <summary>The digest of each log. Each read may build a new dictionary.</summary>
        public ImmutableSortedDictionary<LogId, LogDigest> Rows
        {
            get => Table.Unpack();
            init => Table = new(value);
        }

        internal DigestTable Table { get; private init; } = DigestTable.Of(Rows);

        /// <summary>What this node lacks of each peer's copy.</summary>
        internal ImmutableArray<MemberCopy> Copies { get; init; } = [];

        internal UncountedPeers Uncounted { get; init; } = UncountedPeers.None;

        internal bool HasCountedPeer { get; init; }

        /// <summary>The other services that have replicated the topic in this run.</summary>
        internal ImmutableHashSet<string> Services { get; init; } = [];
    }

    /// <summary>From anti-entropy: peers that are away for too long, or not yet equal.</summary>
    public sealed record Partitions(ImmutableArray<PartitionView> All) : StatusView;

    /// <summary>From reputation: all known identities; replaces everything shown before.</summary>
    public sealed record Standings(ImmutableDictionary<Did, PeerReputation> All) : StatusView;

    /// <summary>
    /// From reputation: one identity; good, without a reason, once its record is deleted.
    /// </summary>
    public sealed record OfPeer(Did Did, PeerReputation Reputation) : StatusView;

    /// <summary>
    /// From a topic: what is delivered, what waits for others (at most 100 entries), closed logs,
    /// and the first slot of each log that the policy revokes.
    /// </summary>
    public sealed record Delivery(
        TopicId Id,
        long Position,
        VectorClock Clock,
        ImmutableArray<BlockedView> Blocked,
        ImmutableArray<LogClosure> Closures,
        ImmutableArray<Dot> Revoked) : StatusView
    {
        public ImmutableArray<LostView> Lost { get; init; } = [];

        /// <inheritdoc cref="LogGaps.Views"/>
        internal ImmutableArray<BlockedView> Gaps { get; init; } = [];

        /// <summary>The stored entries that wait, whether for another log or for their own.
        /// </summary>
        internal ImmutableArray<BlockedView> Waiting => Blocked.AddRange(Gaps);

        /// <inheritdoc cref="TopicObservation.IsDelivering"/>
        internal bool IsDelivering { get; init; }

        /// <summary>All slots that retention has deleted here, or that no peer could serve.
        /// </summary>
        internal ImmutableDictionary<LogId, IntervalSet> Missing { get; init; } = [];

        /// <summary>No entry of a memory topic is kept for longer; null for another topic.
        /// </summary>
        internal TimeSpan? MemoryPeriod { get; init; }

        /// <summary>The first slot of a log that does not count; beyond all slots, if none.
        /// </summary>
        internal long EndOf(LogId log) => Math.Min(
            LogLists.Find(Closures, c => c.Log, log) is [var closed] ? closed.Slot : long.MaxValue,
            LogLists.Find(Revoked, dot => dot.Log, log) is [var cut] ? cut.Seq : long.MaxValue);

        /// <summary>The fork that has closed a log; null if there is none.</summary>
        internal LogClosure? ForkOf(LogId log) =>
            LogLists.Find(Closures, c => c.Log, log) is [{ Proof.IsEnd: false } fork] ? fork : null;
    }

    /// <summary>
    /// From retention: bytes of stored entries, and the topic that has most of them. Topics without
    /// a limit are not measured.
    /// </summary>
    public sealed record Stored(long Bytes, TopicName Most, long MostBytes) : StatusView
    {
        /// <summary>Reason why no entry expires by age at present; null when entries do.</summary>
        public string? Suspended { get; init; }

        /// <summary>The quotas that cannot be kept.</summary>
        internal ImmutableArray<QuotaOverrun> Overruns { get; init; } = [];

        /// <summary>Who keeps entries beyond a limit.</summary>
        internal ImmutableArray<HeldEntries> Held { get; init; } = [];
    }

    /// <summary>From retention: the bytes of all memory topics, and the largest of them.</summary>
    internal sealed record Memory(long Bytes, TopicRef Most, long MostBytes) : StatusView;

    /// <summary>From a topic with an owner: what its policy says, as it is held here.</summary>
    public sealed record Policy(TopicId Id, PolicyView Said) : StatusView;
}

/// <summary>The values of <see cref="MemberView.Right"/>.</summary>
internal enum MemberRight
{
    Reader,
    Writer,
    Checkpointer,
    Delegate,
    Successor,
    OwnerBySuccession,
}

/// <summary>The values of <see cref="PeerView.State"/>.</summary>
internal enum PeerPresence
{
    Dialing,
    Connected,
    Waiting,
    Known,
    Away,
}

/// <summary>
/// How a topic's entries travel between this node and a peer, in numbers of logs: those whose
/// entries it brought first, those whose entries it is sent, and those of which it hears only that
/// there is something new. Outside the mesh it gets none; comparisons tell it all.
/// </summary>
internal sealed record LaneView(string Did, bool IsInMesh, int First, int Entries, int Heads);
