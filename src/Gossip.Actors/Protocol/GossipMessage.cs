using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>16 random bytes that each side draws for a connection.</summary>
internal readonly record struct Nonce(UInt128 Value);

/// <summary>
/// Name of a topic on one link: SHA-256(lower nonce || higher nonce || topic id). Only a peer that
/// knows the topic recognises it, and no two links use the same name.
/// </summary>
internal readonly record struct TopicToken(Hash Hash)
{
    public static TopicToken Of(Nonce one, Nonce other, TopicId topic)
    {
        var (low, high) = one.Value <= other.Value ? (one, other) : (other, one);
        Span<byte> bytes = stackalloc byte[32 + Hash.Bytes];
        System.Buffers.Binary.BinaryPrimitives.WriteUInt128BigEndian(bytes, low.Value);
        System.Buffers.Binary.BinaryPrimitives.WriteUInt128BigEndian(bytes[16..], high.Value);
        topic.Hash.Write(bytes[32..]);
        return new(Hash.OfBytes(bytes));
    }
}

/// <summary>
/// Reason for the end of a session; sent in <see cref="GossipMessage.Goodbye"/> and logged by both
/// sides.
/// </summary>
internal enum GoodbyeCode
{
    None,
    Leaving,
    WrongVersion,
    WrongNetwork,
    SelfDial,
    Duplicate,
    WrongIdentity,
    Malformed,
    TooSlow,
    Unexpected,
    TooLarge,
    Banned,

    /// <summary>The limit of links, per peer or in total, is reached: try again later.</summary>
    Full,
}

/// <summary>
/// Message between two nodes. The four gossip messages keep ICN's names: Announcement, PullRequest,
/// PullResponse, AntiEntropy.
/// </summary>
internal abstract record GossipMessage
{
    private GossipMessage()
    {
    }

    /// <summary>First message in each direction: the sender's identity and network.</summary>
    public sealed record Hello(
        int Version,
        string Network,
        Did From,
        ulong Instance,
        Nonce Nonce,
        string ListenAddress,
        int FrameBytesMax) : GossipMessage
    {
        /// <inheritdoc cref="ProtocolLimits.Level"/>
        internal uint Level { get; init; }

        /// <summary>
        /// Whether the peer implements only the core of the protocol, as samples/peer.py does.
        /// docs/internals/protocol.md lists what such a peer is spared.
        /// </summary>
        internal bool IsBasic => Level == 0;

        /// <summary>Whether the sender runs release 0.5.0 or earlier, and is refused.</summary>
        internal bool IsOutdated { get; init; }

        /// <summary>Whether the sender reads compressed frames; false if unset.</summary>
        public bool TakesCompressed { get; init; }

        /// <summary>Whether the sender answers a <see cref="PeersRequest"/>.</summary>
        public bool ExchangesPeers { get; init; }

        /// <summary>Name of the sender's region; empty for none.</summary>
        public string Region { get; init; } = "";

        /// <summary>Whether the sender reads a <see cref="GroupReport"/>.</summary>
        internal bool HasGroups { get; init; }

        /// <summary>The sender's <see cref="NodeName"/>; null for none.</summary>
        internal string? Name { get; init; }

        /// <inheritdoc cref="LocalNode.HasNoDisk"/>
        internal bool HasNoDisk { get; init; }

        /// <summary>Whether it wants <see cref="Subscribe.Offer"/> from cluster members.</summary>
        internal bool JoinsMemberTopics { get; init; }

        /// <summary><see cref="LocalNode.Application"/>; only cluster members are told.</summary>
        internal ulong Application { get; init; }

        /// <summary>The sender's wall clock in Unix milliseconds; 0 if not given.</summary>
        internal long Time { get; init; }
    }

    /// <summary>Last message of a connection that ends in order.</summary>
    public sealed record Goodbye(GoodbyeCode Code, string Reason) : GossipMessage;

    public sealed record Ping(ulong Token) : GossipMessage
    {
        /// <summary>Set when the sender's view of the receiver's key has changed.</summary>
        internal KeyUse KeyUse { get; init; }

        /// <inheritdoc cref="Hello.Time"/>
        internal long Time { get; init; }
    }

    public sealed record Pong(ulong Token) : GossipMessage
    {
        /// <summary>How far the sender is with its first catch-up.</summary>
        internal CatchUpStage Stage { get; init; }

        /// <inheritdoc cref="Hello.Time"/>
        internal long Time { get; init; }
    }

    /// <summary>The sender carries this topic and will take its entries.</summary>
    public sealed record Subscribe(TopicToken Token) : GossipMessage
    {
        /// <summary>
        /// The sender's limits for this single topic. It subscribes again when they change.
        /// </summary>
        internal KeepBounds Limits { get; init; }

        /// <summary>Null unless the receiver is a member that may want to join the topic.</summary>
        internal TopicOffer? Offer { get; init; }
    }

    /// <summary>
    /// The sender does not share this topic any more, or cannot remember that the receiver carries
    /// it. The receiver subscribes again once the sender does.
    /// </summary>
    public sealed record Unsubscribe(TopicToken Token) : GossipMessage;

    /// <summary>Pushes entries, or proofs that a log is closed.</summary>
    public sealed record Announcement(
        TopicId Topic,
        ImmutableArray<Entry> Entries,
        ImmutableArray<ClosureProof> Proofs) : GossipMessage
    {
        /// <summary>Tells a node with the same store that the topic has changed there.</summary>
        internal static Announcement OfChange(TopicId topic) => new(topic, [], []);

        /// <summary>
        /// Whether others wrote the entries: these give way to the sender's own. Not sent.
        /// </summary>
        public bool IsRelayed { get; init; }
    }

    /// <summary>Asks for entries, headers and proofs. Answered once, with one page.</summary>
    public sealed record PullRequest(
        TopicId Topic, long Request, ImmutableArray<WantedEntries> Wants)
        : GossipMessage
    {
        /// <summary>
        /// Limit for the bytes of the entries in the answer; 0 for none. An entry that is larger
        /// is sent alone.
        /// </summary>
        internal int BytesMax { get; init; }

        /// <summary>Whether the answer should tell how old its entries are.</summary>
        internal bool WantsAges { get; init; }

        /// <summary>Limits for which the answer should have <see cref="PullResponse.Starts"/>.
        /// </summary>
        internal KeepBounds WantsStartsWithin { get; init; }
    }

    /// <summary>Answer to a pull: as much as fits a page, in log and seq order.</summary>
    public sealed record PullResponse(
        TopicId Topic,
        long Request,
        ImmutableArray<Entry> Entries,
        ImmutableArray<SignedHeader> Headers,
        ImmutableArray<ClosureProof> Proofs) : GossipMessage
    {
        /// <summary>The ages of the entries on the sender; null if it does not tell them.</summary>
        internal IReadOnlyDictionary<Dot, EntryAge>? Ages { get; init; }

        /// <summary>
        /// For the logs that have entries beyond the limits of the request, the first entry that is
        /// worth fetching.
        /// </summary>
        internal ImmutableArray<Dot> Starts { get; init; } = [];
    }

    /// <summary>
    /// Asks for the receiver's tombstones of a log, in those ranges from <paramref name="First"/>
    /// on in which its erasures differ. Without ranges, it asks which logs after
    /// <paramref name="Log"/> have erasures.
    /// </summary>
    public sealed record ErasureRequest(
        TopicId Topic, long Request, LogId? Log, long First, ImmutableArray<ErasedRange> Ranges)
        : GossipMessage;

    /// <summary>
    /// Answer to an <see cref="ErasureRequest"/>. <paramref name="Next"/> is the slot at which the
    /// comparison continues, or 1 if more logs follow; 0 means that nothing is left.
    /// </summary>
    public sealed record ErasureResponse(
        TopicId Topic,
        long Request,
        ImmutableArray<ErasedLog> Logs,
        ImmutableArray<Entry> Tombstones,
        long Next) : GossipMessage;

    /// <summary>Digests of the sender's logs that grew: one digest covers many entries.</summary>
    public sealed record Heads(TopicId Topic, ImmutableArray<LogDigest> Rows) : GossipMessage
    {
        /// <summary>Whether it also says that the receiver's bytes are arriving.</summary>
        internal bool IsReceipt { get; init; }

        /// <summary>Whether a publish of the sender waits; see <see cref="AuthorHeads"/>.</summary>
        internal bool AwaitsHeads { get; init; }

        /// <summary>Whether the sender wants the receiver's digests of the same logs.</summary>
        internal bool IsQuery { get; init; }
    }

    /// <summary>Says which entries the sender wants pushed. See README.md, "The mesh".</summary>
    public abstract record MeshControl(TopicId Topic) : GossipMessage;

    /// <summary>The sender took this link into the topic's mesh; the receiver does, too.</summary>
    public sealed record Graft(TopicId Topic) : MeshControl(Topic);

    /// <summary>
    /// The sender took this link out of the topic's mesh, and accepts no graft for this time.
    /// </summary>
    public sealed record Prune(TopicId Topic, TimeSpan Backoff) : MeshControl(Topic);

    /// <summary>The sender gets entries of these logs sooner on another link.</summary>
    public sealed record Choke(TopicId Topic, ImmutableArray<LogId> Logs) : MeshControl(Topic);

    /// <summary>The sender wants entries of these logs pushed.</summary>
    public sealed record Unchoke(TopicId Topic, ImmutableArray<LogId> Logs) : MeshControl(Topic);

    /// <summary>One step of a round. See README.md, "A round".</summary>
    public sealed record AntiEntropy(
        long Round,
        bool IsInitiator,
        RoundStep Step,
        Hash Summary,
        ImmutableArray<TopicDigest> Topics) : GossipMessage
    {
        /// <summary>
        /// In a summary: drawn for this round by the side that began it, so that ids and logs can
        /// be told in a few bytes. Null: the round has none.
        /// </summary>
        public UInt128? Key { get; init; }
    }

    /// <summary>
    /// Asks whom the receiver knows: peers that it learned before, or after, the one with this
    /// number. 0 and older: the newest.
    /// </summary>
    public sealed record PeersRequest(long From, bool IsOlder) : GossipMessage;

    /// <summary>
    /// Peers numbered between these two, at most 100; when older ones were asked for and there are
    /// no more, <paramref name="Through"/> is 0.
    /// </summary>
    public sealed record PeersResponse(
        long From, long Through, ImmutableArray<PeerRecord> Peers) : GossipMessage;

    /// <summary>Nodes that an operator has removed. Only cluster members exchange this.</summary>
    internal sealed record PeerRemovals(ImmutableArray<PeerRemoval> All) : GossipMessage;

    /// <summary>Probes, requests and replies for the receiver alone.</summary>
    /// <param name="Topic">The topic of requests whose access rules apply.</param>
    /// <param name="First">The number of the first message, or of the next one.</param>
    /// <param name="PayloadList">The messages; empty in a mere acknowledgement.</param>
    /// <param name="Received">The number of the last message that the sender has received.</param>
    /// <param name="WantsAck">Whether the receiver should acknowledge without delay.</param>
    internal sealed record DirectMessages(
        TopicId Topic, long First, ReadOnlyMemory<byte> PayloadList, long Received, bool WantsAck)
        : GossipMessage;

    /// <summary>Keeps a node that was rolled back or copied from losing messages.</summary>
    internal abstract record LogGuard(TopicId Topic) : GossipMessage;

    /// <summary>Asks whether the sender may continue these logs, all of one incarnation.</summary>
    internal sealed record LogClaim(TopicId Topic, ImmutableArray<LastSlot> Logs) : LogGuard(Topic)
    {
        /// <summary>An incarnation has one log for each invitation of its node.</summary>
        public const int LogsMax = 16;
    }

    /// <summary>Answer to a <see cref="LogClaim"/>.</summary>
    internal sealed record LogVerdict(TopicId Topic, ClaimAnswer Answer) : LogGuard(Topic);

    /// <summary>Entries of the receiver that a fork has withdrawn.</summary>
    internal sealed record ReturnedEntries(TopicId Topic, ImmutableArray<Entry> Entries)
        : LogGuard(Topic);

    /// <summary>Two headers of a log of the receiver; the lower slot has the later time.</summary>
    internal sealed record ForkEvidence(TopicId Topic, SignedHeader Lower, SignedHeader Higher)
        : LogGuard(Topic);

    /// <summary>
    /// Some policy entries and key rotations of a topic, at least one and oldest first, for a
    /// reader that has not subscribed: its policy may be too old to name the sender.
    /// </summary>
    public sealed record PolicyOffer(ImmutableArray<Entry> Entries) : GossipMessage
    {
        public TopicId Topic => Entries[0].SignedHeader.Topic;
    }

    /// <summary>
    /// Asks what became of an entry, named by its id, its slot, or both. With
    /// <paramref name="Node"/> the receiver asks this peer of its own, and passes on the answer.
    /// </summary>
    public sealed record EntryQuery(
        TopicId Topic, long Request, EntryId? Id, Dot? Dot, Did? Node) : GossipMessage;

    /// <summary>Answer to an <see cref="EntryQuery"/>.</summary>
    public sealed record EntryReport(
        TopicId Topic, long Request, EntryTrace Trace) : GossipMessage;

    /// <summary>
    /// The status of a group as its author encoded and signed it, and the time for which
    /// relays have held it.
    /// </summary>
    internal sealed record GroupReport(
        TopicId Topic, ReadOnlyMemory<byte> Status, ReadOnlyMemory<byte> Signature, TimeSpan Age)
        : GossipMessage
    {
        /// <summary>If set, the status only names the node whose complete one is needed.</summary>
        public StatusRequest Request { get; init; }

        /// <summary>For the session that sends a status. It is not transmitted.</summary>
        public StatusLabel? Label { get; init; }
    }
}

/// <summary>What a peer says of a <see cref="GossipMessage.LogClaim"/>.</summary>
internal enum ClaimAnswer
{
    /// <summary>Another instance may be writing the logs, or the peer cannot tell.</summary>
    Refused,

    Confirmed,

    /// <summary>The peer holds entries of the logs that their author lacks.</summary>
    Outdated,
}

/// <summary>The steps of a round, in order.</summary>
internal enum RoundStep
{
    /// <summary>One hash over the roots of all topics both sides carry.</summary>
    Summary = 1,

    /// <summary>The same hash back: nothing to do.</summary>
    Equal = 2,

    /// <summary>Log digests, from each side to the other.</summary>
    Digests = 3,

    /// <summary>The sender now holds all that both showed; carries its root hash.</summary>
    Closing = 4,
}

/// <summary>Entries, headers and proof that are requested of one log.</summary>
internal sealed record WantedEntries(
    LogId Log,
    IntervalSet Entries,
    ImmutableArray<long> Headers,
    bool WantsProof)
{
    public static WantedEntries EntriesOf(
        LogId log, IntervalSet entries) => new(log, entries, [], false);

    public static WantedEntries HeadersOf(LogId log, ImmutableArray<long> seqs) =>
        new(log, IntervalSet.Empty, seqs, false);

    public static WantedEntries ProofOf(LogId log) => new(log, IntervalSet.Empty, [], true);
}
