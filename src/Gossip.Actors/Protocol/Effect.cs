using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>Priority of a message on a link when not everything fits.</summary>
internal enum SendPriority
{
    /// <summary>
    /// Session, subscriptions, rounds, requests: never dropped; a full queue ends the link.
    /// </summary>
    Control,

    /// <summary>This node's entries: dropped when full; anti-entropy brings them.</summary>
    Own,

    /// <summary>Answers to pulls, and heads: dropped when full; peers ask again.</summary>
    Relayed,

    /// <summary>Requests and replies. Only one frame waits at a time, so none is dropped.</summary>
    Direct,
}

/// <summary>
/// Everything a state machine can request. The effects of one step are carried out in order;
/// answers (<see cref="Signal"/>s) arrive at any time.
/// </summary>
internal abstract record Effect
{
    private Effect()
    {
    }

    /// <summary>Of consumer groups, whose feature declares these effects.</summary>
    internal abstract record OfGroups : Effect;

    /// <summary>Sends a signal to the state machines that <see cref="Routing"/> names.</summary>
    public sealed record Tell(Signal Signal) : Effect;

    /// <summary>
    /// Sends a signal back to the same state machine after a delay. Never cancelled: stale signals
    /// are ignored.
    /// </summary>
    public sealed record After(TimeSpan Delay, Signal Signal) : Effect;

    /// <summary>
    /// Queues an encoded message on a link, without waiting. The name is that of the message.
    /// </summary>
    public sealed record Transmit(
        Link Link, OutboundFrame Frame, SendPriority Class, string Name) : Effect
    {
        /// <summary>Whether the peer accepts a number in place of a repeated envelope.</summary>
        internal bool HasShortEnvelope { get; init; }

        /// <summary>An encoded message.</summary>
        public static Transmit Of(Link link, GossipMessage message, OutboundFrame frame) =>
            new(
                link, frame, MessageCodec.ClassOf(message),
                MessageCodec.NameOf(message));
    }

    /// <summary>Closes a link after its queued control messages are sent.</summary>
    public sealed record Hangup(Link Link, string Reason) : Effect
    {
        /// <summary>Whether one side heard nothing; the connections are then closed too.</summary>
        public bool IsSilent { get; init; }
    }

    /// <summary>
    /// Restarts the deadlines within which the peer has to take what is sent to it, because the
    /// link is moving bytes.
    /// </summary>
    internal sealed record ExtendSendDeadlines(Link Link) : Effect;

    /// <summary>Answered by a new session, or by <see cref="Signal.DialFailed"/>.</summary>
    public sealed record Dial(string Address) : Effect
    {
        /// <summary>Whether nothing is to happen if a connected peer answers.</summary>
        internal bool WantsNewPeer { get; init; }
    }

    /// <summary>
    /// Commits to the store. Answered by <see cref="Signal.Stored"/>. If the store fails, the state
    /// machine ends: its callers get an error, and a new one starts from what is durable.
    /// </summary>
    public sealed record Persist(TopicCommit Commit) : Effect;

    /// <summary>
    /// Replaces a topic's state machine, which has no commit running, by one that is loaded from
    /// the store. That one gets all unanswered calls. The answers that follow this effect wait for
    /// it, so that a caller can read what it has written.
    /// </summary>
    internal sealed record Reload : Effect;

    /// <summary>
    /// Read the headers held in these slots. Answered by <see cref="Signal.HeadersLookedUp"/>.
    /// </summary>
    public sealed record LookUpHeaders(
        TopicId Topic, LogId Log, SeqRange Slots, LookupReason LookupReason)
        : Effect;

    /// <summary>Read headers to deliver. Answered by <see cref="Signal.HeadersLoaded"/>.</summary>
    public sealed record LoadHeaders(TopicId Topic, LogId Log, SeqRange Slots) : Effect;

    /// <summary>
    /// Looks up what is erased in these slots, and counts the erasures of these logs up to their
    /// new ends. Also reads the tombstones that these keys signed in these logs, and looks up their
    /// slots. Answered by <see cref="Signal.ErasuresLookedUp"/>.
    /// </summary>
    internal sealed record LookUpErasures(
        TopicId Topic,
        ImmutableArray<Dot> Slots,
        ImmutableArray<(LogId Log, long End)> Recounts,
        ImmutableArray<(LogId Log, Did By)> Adopted) : Effect;

    /// <summary>
    /// Reads a page of a log's erasures, to compare it with a peer. Answered by
    /// <see cref="Signal.ErasuresLoaded"/>.
    /// </summary>
    internal sealed record LoadErasures(TopicId Topic, Link Link, long Request, Dot First) : Effect;

    /// <summary>
    /// Reads the answer to a peer's request: tombstones before the end of the log that these keys
    /// signed. Answered by <see cref="Signal.ErasurePageRead"/>.
    /// </summary>
    internal sealed record ReadErasurePage(
        Link Link, GossipMessage.ErasureRequest Request, long End, ImmutableHashSet<Did> Signers)
        : Effect;

    /// <summary>
    /// Read how much of the topic is stored. Answered by <see cref="Signal.StorageMeasured"/>.
    /// </summary>
    public sealed record MeasureStorage(TopicId Topic) : Effect
    {
        /// <summary>Whether logs of which only the last entry is left must be listed too.</summary>
        internal bool ListsFinishedLogs { get; init; }

        /// <summary>Whether to fill in <see cref="Signal.StorageMeasured.ExpiredBelow"/>.</summary>
        internal bool FindsExpired { get; init; }
    }

    /// <summary>Reads sizes and ages. Answered by <see cref="Signal.DatesRead"/>.</summary>
    internal sealed record ReadDates(TopicId Topic, ImmutableArray<DateQuery> Queries) : Effect;

    /// <summary>
    /// Tells the store the wall clock, and the most time that can have passed since the last call.
    /// Answered by <see cref="Signal.ClockFollowed"/>, or not at all when the store cannot write.
    /// </summary>
    public sealed record FollowClock(long UnixMilliseconds, TimeSpan PassedMax) : Effect
    {
        /// <summary>What the clock would show if it had not just jumped; otherwise null.</summary>
        internal long? Expected { get; init; }
    }

    /// <summary>
    /// Looks up an earlier publish under this key. Answered by
    /// <see cref="Signal.PublishKeyLookedUp"/>.
    /// </summary>
    public sealed record LookUpPublishKey(Signal.Publish Asked, PublishKey Key) : Effect;

    /// <summary>Deletes the publish keys from before this time, in Unix milliseconds.</summary>
    public sealed record ExpirePublishKeys(long Before) : Effect;

    /// <summary>
    /// Read a page and send it as the <see cref="GossipMessage.PullResponse"/> to this request.
    /// The wants are already clipped to what is held and may be served.
    /// </summary>
    public sealed record ServePull(
        Link Link,
        TopicId Topic,
        long Request,
        ImmutableArray<WantedEntries> Wants,
        ImmutableArray<ClosureProof> Proofs) : Effect
    {
        /// <summary>
        /// Revocations past the end of their policy log; sent along with its closure proof.
        /// </summary>
        public ImmutableArray<Entry> Revocations { get; init; } = [];

        /// <inheritdoc cref="GossipMessage.PullRequest.BytesMax"/>
        internal int BytesMax { get; init; }

        /// <inheritdoc cref="GossipMessage.PullRequest.WantsAges"/>
        internal bool WantsAges { get; init; }

        /// <inheritdoc cref="GossipMessage.PullRequest.WantsStartsWithin"/>
        internal KeepBounds WantsStartsWithin { get; init; }

        /// <summary>The starts in a memory topic, which are found without the store.</summary>
        internal ImmutableArray<Dot> Starts { get; init; } = [];

        /// <summary>
        /// Whether this node's own logs get no start. A peer that counts as a holder of them must
        /// not skip entries that may exist nowhere else.
        /// </summary>
        internal bool NeedsOwnLogsCopied { get; init; }
    }

    /// <summary>Completes a call: its entries are durable.</summary>
    public sealed record Acknowledge(CallId Call, ImmutableArray<Receipt> Receipts) : Effect;

    /// <summary>Completes a call with an error: why it failed, and what to do.</summary>
    public sealed record Decline(CallId Call, string Code, string Reason) : Effect;

    /// <summary>Entries up to this position can be read in delivery order.</summary>
    public sealed record Delivered(TopicId Topic, long Position) : Effect;

    /// <summary>Warns that erased payloads were restored, and wakes the topic's readers.</summary>
    internal sealed record ReportRestored(
        TopicId Topic, TopicName Name, ImmutableArray<EntryId> Entries) : Effect;

    /// <summary>Reports the entries that a commit delivered, for metrics.</summary>
    public sealed record ReportDelivered(ImmutableArray<DeliveryPosition> Entries) : Effect;

    /// <summary>Reports that a peer holds entries of this node that its store lacks.</summary>
    internal sealed record ReportRollback(TopicName Topic) : Effect;

    /// <summary>Publishes the messages of own entries again, which a fork has withdrawn.</summary>
    internal sealed record RepublishReturned(TopicId Topic, ImmutableArray<Entry> Entries) : Effect;

    /// <summary>Joins the schedules that a cluster member has for a carried topic.</summary>
    internal sealed record JoinSchedules(TopicId Topic) : Effect;

    /// <summary>Joins the topic of a <see cref="TopicOffer"/>.</summary>
    internal sealed record JoinMemberTopic(TopicRef Topic, Did Sender, LatestTerms? Latest)
        : Effect;

    /// <summary>Passes a peer's requests and replies to this node's responders and callers.
    /// </summary>
    internal sealed record DeliverDirect(Peer Sender, GossipMessage.DirectMessages Batch) : Effect;

    /// <summary>Returns receive credit to a link: a message is stored or refused.</summary>
    public sealed record Credit(Link Link, int Bytes) : Effect;

    /// <summary>
    /// Reports a refusal: counted by code, and the newest are kept for status commands.
    /// </summary>
    public sealed record Refuse(RefusalCode Code, string Detail) : Effect
    {
        /// <summary>The refused entry; null if it was something else.</summary>
        public RefusedEntry? Entry { get; init; }
    }

    /// <summary>Reports a limit reached: what it dropped or delayed, and of whom.</summary>
    public sealed record RecordLimitReached(LimitKind Limit, long Amount, string Detail) : Effect;

    /// <summary>Adds to a counter.</summary>
    public sealed record Count(Counter Counter, long Amount) : Effect
    {
        /// <summary>One of the counter's labels; null if it has none.</summary>
        public string? Label { get; init; }
    }

    /// <summary>
    /// Reports the entries of one commit, created here or received from peers, to subscribers of
    /// events.
    /// </summary>
    public sealed record ReportEntriesStored(
        TopicName Topic, ImmutableArray<Entry> Created, ImmutableArray<Entry> Received) : Effect
    {
        /// <summary>From whom those received came, and how.</summary>
        public ImmutableArray<ArrivedEntries> Arrived { get; init; } = [];
    }

    /// <summary>Reports an event to subscribers of events.</summary>
    public sealed record RaiseEvent(NodeEvent Event) : Effect;

    /// <summary>
    /// Reports that a connected peer holds a log of this node up to this head, under the same ids;
    /// 0 once the connection ends. Publishes that wait for peers count it.
    /// </summary>
    public sealed record ReportPeerHolds(
        TopicId Topic, LogId Log, Link Link, Did Holder, long Head) : Effect
    {
        /// <summary>The first slot that counts. The peer may never have had earlier ones.</summary>
        internal long First { get; init; }
    }

    /// <summary>Completes a <see cref="Signal.ListHolders"/>.</summary>
    internal sealed record ShowHolders(CallId Call, ImmutableArray<Did> Holders) : Effect;

    /// <summary>Completes a <see cref="Signal.FindSoleCopies"/>.</summary>
    internal sealed record ShowSoleCopies(CallId Call, SoleCopies Found) : Effect;

    /// <summary>
    /// Joins the topic of an offer if it is an <see cref="OfferedTopic"/>. The offer is then passed
    /// to the topic; otherwise its credit is returned.
    /// </summary>
    internal sealed record JoinOffered(
        Link Link, Did From, GossipMessage.PolicyOffer Offer, int Bytes) : Effect;

    /// <summary>Answers <see cref="Signal.ProbeAsked"/>.</summary>
    internal sealed record ShowProbeAnswer(ProbeAnswer Answer) : Effect;

    /// <summary>Completes a <see cref="Signal.ListLanes"/>.</summary>
    public sealed record ShowLanes(CallId Call, ImmutableArray<LaneView> Lanes) : Effect;

    /// <summary>Completes a <see cref="Signal.Trace"/>.</summary>
    public sealed record ShowTrace(CallId Call, EntryTrace Trace) : Effect;

    /// <summary>Answers a peer that asked what became of an entry.</summary>
    public sealed record AnswerQuery(Link Link, GossipMessage.EntryQuery Query) : Effect;

    /// <summary>Takes a peer's answer, or the reason why there is none.</summary>
    public sealed record TakeTrace(Link Link, long Request, EntryTrace Trace) : Effect;

    /// <summary>Publishes the newest state of a state machine.</summary>
    public sealed record Show(StatusView View) : Effect;

    /// <summary>Writes a verified copy over a damaged entry.</summary>
    public sealed record RestoreEntry(Entry Entry) : Effect;

    /// <summary>Stores a ban or block. If that fails, it holds until the next restart.</summary>
    public sealed record SaveDenylistEntry(DenylistEntry Entry) : Effect;

    /// <summary>Deletes a stored ban or block.</summary>
    public sealed record DeleteDenylistEntry(Did Did, DenylistKind Kind) : Effect;

    /// <summary>Stores the addresses of known peers, for the next start.</summary>
    public sealed record SavePeers(ImmutableArray<PeerRecord> Peers) : Effect;

    /// <summary>Completes a call: all rounds that it asked for have ended.</summary>
    public sealed record SyncDone(CallId Call, ImmutableArray<SyncResult> Results) : Effect;
}

/// <summary>Reason for a refusal. Each has a counter.</summary>
internal enum RefusalCode
{
    FrameMalformed,
    FrameTooLarge,
    MessageUnexpected,
    TopicUnknown,
    VersionWrong,
    NetworkWrong,
    IdentityWrong,
    SelfDialed,
    HeaderMalformed,
    EntryTooLarge,
    EntryForeign,
    PayloadMismatch,
    SignatureWrong,
    PastClosure,
    BelowFloor,
    AdmissionUnknown,
    AccessRefused,
    LogFull,
    ProofInvalid,
    QueueFull,
    AttestationInvalid,
    PeerBanned,
    LimitReached,
    GraftTooSoon,
    PeerRecordInvalid,

    /// <summary>A connection with a peer that <c>members-only</c> excludes.</summary>
    NotMember,
}

/// <summary>Counters other than those of refusals.</summary>
internal enum Counter
{
    EntriesDuplicate,
    EntriesReceived,
    EntriesPublished,
    PayloadsPublished,
    EntriesServed,

    /// <summary>New entries of this node, sent at once: counted for each peer.</summary>
    EntriesPushed,
    PullsSent,
    PullsExpired,
    RoundsEqual,
    RoundsMended,
    RoundsFailed,

    /// <summary>Bytes of the messages of all rounds, by what they are spent on.</summary>
    RoundBytesSent,
    RoundBytesReceived,

    /// <summary>Topics that differed in rounds that this node began, by method.</summary>
    TopicsCompared,

    /// <summary>Of those: all logs were shown, because a method gave up, by its reason.</summary>
    TopicsShownWhole,

    /// <summary>
    /// Log digests that one of the two sides lacked, by method: one that both hold differently
    /// counts twice.
    /// </summary>
    DifferencesFound,

    /// <summary>Those that a method expected when it gave up, and those that there were.</summary>
    DifferencesEstimated,
    DifferencesActual,
    LogsClosed,
    EntriesTrimmed,
    SlotsLost,
    IncarnationsBegun,
    PeersQuarantined,
    PeersBanned,
    LinksGrafted,
    LinksPruned,

    /// <summary>Peers that were away for too long, and those that were found equal again.</summary>
    PartitionsSuspected,
    PartitionsHealed,

    /// <summary>Published entries that left some of their dependencies to the next ones.</summary>
    ClocksIncomplete,
}
