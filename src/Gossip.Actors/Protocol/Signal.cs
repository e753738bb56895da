using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Input of a state machine, from outside or from another state machine. Signals between state
/// machines carry complete facts: the newest replaces older ones, and a stale one is no error.
/// </summary>
/// <remarks>
/// The node handles the signals that reach a stopped actor, so they are not logged as dead letters.
/// </remarks>
internal abstract record Signal : Akka.Event.IDeadLetterSuppression
{
    private Signal()
    {
    }

    // ---- from outside: connections, the store, users ----

    /// <summary>First signal of a state machine: a session says hello, a peer book dials.</summary>
    public sealed record Started : Signal;

    /// <summary>Another state machine lost its state: send it the facts again.</summary>
    public sealed record ResendState : Signal;

    /// <summary>The node stops: say goodbye.</summary>
    public sealed record Stopping : Signal;

    /// <summary>Bytes arrived.</summary>
    public sealed record Frame(Link Link, ReadOnlyMemory<byte> Bytes) : Signal
    {
        /// <summary>
        /// Receive credit that the frame takes: its size when decompressed, and at least 1024
        /// bytes, so that many tiny frames are not cheap.
        /// </summary>
        public int Cost => CostOf(Bytes);

        /// <summary>How far this node is with its first catch-up, in case the frame asks.</summary>
        internal CatchUpStage OwnStage { get; init; } = CatchUpStage.Established;

        public static int CostOf(OutboundFrame frame) =>
            Math.Max(CompressedFrame.SizeOf(frame.Head) + frame.Tail.Length, 1024);
    }

    /// <summary>So many more bytes have arrived of a frame that is not complete yet.</summary>
    internal sealed record FramePart(Link Link, int Bytes) : Signal;

    /// <summary>The frame whose parts were reported is complete, and was not for the session.
    /// </summary>
    internal sealed record ForeignFrame(Link Link) : Signal;

    /// <summary>The connection is gone.</summary>
    public sealed record LinkClosed(Link Link, string Reason) : Signal;

    /// <summary>Dialling an address did not lead to a session.</summary>
    public sealed record DialFailed(string Address, GoodbyeCode Code, string Reason) : Signal
    {
        /// <summary>The peer that answered, when this node refused it; otherwise null.</summary>
        public Did? Answered { get; init; }

        /// <summary>Whether a node runs there, but is silent or has another secret.</summary>
        public bool IsOccupied { get; init; }
    }

    /// <summary>Call to a topic from outside, which waits for an answer.</summary>
    public abstract record Called(TopicId Topic, CallId Call) : Signal;

    /// <summary>A user publishes: these payloads go into one entry, once per key.</summary>
    public sealed record Publish(
        TopicId Topic, CallId Call, ImmutableArray<Payload> Payloads, PublishKey? Key = null)
        : Called(Topic, Call)
    {
        /// <summary>Whether this ends the log that this node writes.</summary>
        public bool IsEnd => Payloads.IsEmpty;

        /// <summary>Whether the payload says which entries are erased.</summary>
        public bool Erases { get; init; }

        /// <inheritdoc cref="PublishOptions.AllowsAnyContent"/>
        internal bool AllowsAnyContent { get; init; }

        /// <summary>
        /// Whether peers may get it before it is durable here. That suits a call that waits for
        /// peers, unless a retry must be able to find the first attempt in this node's store.
        /// </summary>
        internal bool AllowsEarlyPush { get; init; }

        /// <summary>Whether it was sent after the node had learned of a rollback.</summary>
        internal bool FollowsRecovery { get; init; }

        /// <summary>The hash that is stored with the key; the topic computes it.</summary>
        internal Hash? Content { get; init; }

        /// <summary>The hash that stands for the key in the entry; the topic computes it.</summary>
        internal UInt128 KeyHash { get; init; }

        /// <summary>Further fields of the payload list; only a policy entry has any.</summary>
        internal ReadOnlyMemory<byte> ListSuffix { get; init; }
    }

    /// <summary>Erases the payloads of an entry.</summary>
    public sealed record Erase(TopicId Topic, CallId Call, Dot Dot, EntryId Entry)
        : Called(Topic, Call)
    {
        /// <summary>The erasure as the entry's author has signed it; null if this node signs.
        /// </summary>
        internal Erasure? Signed { get; init; }

        /// <summary>The messages to erase; null for all.</summary>
        internal ErasedPart? Part { get; init; }
    }

    /// <summary>Gives up the missing entries of a log, up to this slot.</summary>
    internal sealed record Skip(TopicId Topic, CallId Call, Dot Dot) : Called(Topic, Call);

    /// <summary>Deletes the delivered entries below these slots, for an operator.</summary>
    internal sealed record Purge(TopicId Topic, CallId Call, ImmutableArray<Dot> Floors)
        : Called(Topic, Call);

    /// <summary>Asks what became of the entry in a slot.</summary>
    public sealed record Trace(TopicId Topic, CallId Call, Dot Dot) : Called(Topic, Call);

    /// <summary>Asks how a topic's entries travel.</summary>
    public sealed record ListLanes(TopicId Topic, CallId Call) : Called(Topic, Call);

    /// <summary>Asks which connected peers can deliver an entry, whoever wrote it.</summary>
    internal sealed record ListHolders(TopicId Topic, CallId Call, Dot Dot) : Called(Topic, Call);

    /// <summary>Asks which slots, of these or of all, none of these peers has claimed.</summary>
    internal sealed record FindSoleCopies(
        TopicId Topic, CallId Call, ImmutableHashSet<Did> Peers,
        ImmutableDictionary<LogId, IntervalSet>? Among, bool CountsPeersWithoutDisk = false)
        : Called(Topic, Call)
    {
        /// <summary>Whether it is enough that a peer has received a slot.</summary>
        public bool CountsEveryPeer { get; init; }

        /// <summary>Replaces the peers by all instances of a service, also former ones.</summary>
        public string? Service { get; init; }
    }

    /// <summary>Changes a topic's policy.</summary>
    public sealed record Govern(TopicId Topic, CallId Call, PolicyCommand Wish)
        : Called(Topic, Call);

    /// <summary>
    /// Replaces the node's key by this one: every log that the node writes here ends, and names the
    /// successor.
    /// </summary>
    public sealed record Rotate(TopicId Topic, CallId Call, ISigner Successor)
        : Called(Topic, Call);

    /// <summary>The earlier publish under this key; null when there was none.</summary>
    public sealed record PublishKeyLookedUp(
        Signal.Publish Asked, StoredPublish? Published) : Signal;

    /// <summary>The commit with this number is durable, unless the news say otherwise.</summary>
    public sealed record Stored(TopicId Topic, long Batch) : Signal
    {
        /// <summary>Null unless other nodes share the store.</summary>
        internal StoreNews? News { get; init; }
    }

    /// <summary>Other nodes may have written to a shared store.</summary>
    internal sealed record FollowDue(TopicId Topic) : Signal;

    /// <summary>Is answered when the topic has all that a shared store had at this call.</summary>
    internal sealed record Follow(TopicId Topic, CallId Call) : Called(Topic, Call);

    /// <summary>Headers held in the slots that were looked up.</summary>
    public sealed record HeadersLookedUp(
        TopicId Topic,
        LogId Log,
        ImmutableArray<SignedHeader> Headers,
        LookupReason LookupReason) : Signal;

    /// <summary>Headers of stored entries that wait for delivery, in seq order.</summary>
    public sealed record HeadersLoaded(
        TopicId Topic, LogId Log, ImmutableArray<SignedHeader> Headers)
        : Signal;

    /// <summary>Answer to <see cref="Effect.LookUpErasures"/>.</summary>
    internal sealed record ErasuresLookedUp(
        TopicId Topic,
        ImmutableArray<ErasureSlot> Slots,
        ImmutableArray<ErasureTally> Recounted,
        ImmutableArray<Entry> Adopted) : Signal;

    /// <summary>Answer to <see cref="Effect.LoadErasures"/>.</summary>
    internal sealed record ErasuresLoaded(
        TopicId Topic, Link Link, long Request, ImmutableArray<Erasure> Erasures) : Signal;

    /// <summary>Answer to <see cref="Effect.ReadErasurePage"/>.</summary>
    internal sealed record ErasurePageRead(Link Link, GossipMessage.ErasureResponse Page) : Signal;

    /// <summary>Stored segments of the topic, by which retention decides.</summary>
    public sealed record StorageMeasured(TopicId Topic, ImmutableArray<Segment> Segments) : Signal
    {
        /// <summary>Bytes of those that could go if replicated entities did not need them.
        /// </summary>
        public long HeldBytes { get; init; }

        /// <summary>
        /// What may be deleted of each log; null if the store does not date single entries.
        /// </summary>
        internal ImmutableDictionary<LogId, DeletableRange>? Ranges { get; init; }

        /// <summary>Bytes of logs that are not listed, because only their last entry is left.
        /// </summary>
        internal long FinishedBytes { get; init; }

        /// <summary>Whether floors must lie at the start of a segment.</summary>
        internal bool KeepsWholeSegments { get; init; }

        /// <summary>Whether the node is still making its first copy of the topic.</summary>
        internal bool IsFirstCopy { get; init; }

        /// <summary>Null unless other nodes use the same store.</summary>
        internal SharedMeasurement? Shared { get; init; }

        /// <summary>The position of the slowest topic actor that runs; null if none does.</summary>
        internal long? ActorPosition { get; init; }

        /// <summary>Set if all that may be deleted is covered by a snapshot of latest values.
        /// </summary>
        internal CompactionTerms? Compaction { get; init; }

        /// <summary>For some logs, a slot below which all messages have expired.</summary>
        internal ImmutableDictionary<LogId, long> ExpiredBelow { get; init; } = [];

        /// <summary>The holds of consumers and peers, each of which spares some limits.</summary>
        internal ImmutableArray<Hold> Holds { get; init; } = [];

        /// <summary>Marks entries as staying, whatever the limit.</summary>
        /// <param name="firstKept">Returns the first such slot of a log; null for none.</param>
        internal StorageMeasured Keeping(Func<LogId, long?> firstKept) => this with
        {
            Segments =
            [
                .. Segments.Select(segment => segment.FloorAbove > firstKept(segment.Log)
                    ? segment with { CanGo = false, IdleFloor = 0 }
                    : segment),
            ],
            Ranges = Ranges?.ToImmutableDictionary(
                log => log.Key,
                log => firstKept(log.Key) is { } seq && seq < log.Value.FloorMost
                    ? log.Value with { FloorMost = seq }
                    : log.Value),
        };
    }

    /// <summary>A page for each query of an <see cref="Effect.ReadDates"/>.</summary>
    internal sealed record DatesRead(
        TopicId Topic, ImmutableArray<ImmutableArray<DatedEntry>> Pages) : Signal;

    /// <summary>The store has recorded the wall clock, which was set by this much.</summary>
    public sealed record ClockFollowed(TimeSpan Leap) : Signal;

    /// <summary>
    /// Starts rounds now, with one peer or with all; by this method, or as the settings say.
    /// </summary>
    public sealed record SyncAsked(CallId Call, Did? Peer, string? Method = null) : Signal;

    /// <summary>The operator clears the record of an identity.</summary>
    public sealed record Pardoned(Did Did) : Signal;

    /// <summary>The operator blocks an identity, for this reason.</summary>
    public sealed record Blocked(Did Did, string Reason) : Signal;

    public sealed record Unblocked(Did Did) : Signal;

    /// <summary>The operator removes the node with this DID or address, on all members.</summary>
    internal sealed record RemovalAsked(string Peer) : Signal;

    /// <summary>A peer without a lasting disk may have been away for too long.</summary>
    internal sealed record AbsenceCheckDue : Signal;

    /// <summary>Discovery, for example by a cluster, found the address of a peer.</summary>
    /// <param name="Address">HOST:PORT.</param>
    /// <param name="Holder">Who listens there, if the source can be trusted to know.</param>
    public sealed record Discovered(string Address, Did? Holder = null) : Signal;

    /// <summary>Discovery reports that no peer is at this address any more.</summary>
    public sealed record AddressExpired(string Address) : Signal;

    /// <summary>To a session: run a <see cref="CatchUpProbe"/> for these topics.</summary>
    internal sealed record ProbeAsked(Link Link, ImmutableArray<TopicId> Topics) : Signal;

    /// <summary>To consumer groups, whose feature declares further such signals.</summary>
    internal abstract record ForGroups : Signal;

    /// <summary>A call to consumer groups. Their feature declares these.</summary>
    internal abstract record CallToGroups(TopicId Topic, CallId Call) : Called(Topic, Call);

    /// <summary>From a topic: all slots that this node has deleted, or could not get.</summary>
    internal sealed record SlotsMissing(
        TopicId Topic, ImmutableDictionary<LogId, IntervalSet> Slots) : ForGroups
    {
        /// <summary>Null unless the topic is in memory.</summary>
        public RememberedLogs? Remembered { get; init; }
    }

    /// <summary>The condition of a topic on this node. Until it is told, it is current.</summary>
    internal sealed record ConditionChanged(TopicId Topic, TopicCondition Condition) : ForGroups;

    // ---- timers come back as signals; a stale one is recognised by its number ----

    public sealed record LivenessDue(Link Link) : Signal
    {
        /// <summary>
        /// Whether this node has not dealt with all that the peer sent: it may be silent because it
        /// has to wait.
        /// </summary>
        public bool IsPeerWaiting { get; init; }

        /// <summary>
        /// Whether the peer has opened another connection since anything last arrived. It may have
        /// given this one up, so a slow transfer no longer explains its silence.
        /// </summary>
        internal bool IsRedialed { get; init; }

        /// <summary>Whether two processes are connected with the peer's key.</summary>
        internal KeyUse PeerKeyUse { get; init; } = KeyUse.Exclusive;
    }

    /// <summary>Checks whether awaited answers are delayed by the link.</summary>
    internal sealed record LinkCheckDue(Link Link) : Signal;

    public sealed record RoundDue(long Round) : Signal;

    /// <summary>Begins rounds with peers that are new.</summary>
    public sealed record FreshRoundsDue : Signal;

    public sealed record RoundExpired(Link Link, RoundId Round) : Signal;

    public sealed record HeadsDue : Signal
    {
        /// <summary>Only authors outside the mesh are told how far their logs got.</summary>
        public bool IsForAuthors { get; init; }
    }

    public sealed record PullDue(TopicId Topic) : Signal;

    public sealed record PullExpired(TopicId Topic, Link Link, long Request) : Signal;

    public sealed record RedialDue(string Address, long Attempt) : Signal;

    /// <summary>Dials a connected bootstrap address, which may lead to another node.</summary>
    internal sealed record ProbeDue(string Address) : Signal;

    /// <summary>Asks a peer whom it knows.</summary>
    public sealed record PeerExchangeDue : Signal;

    /// <summary>Ends a link that was accepted only so that its peer learns of others.</summary>
    public sealed record VisitOver(Link Link) : Signal;

    public sealed record SweepDue : Signal;

    public sealed record PartitionTimeout(Did Peer, long Number) : Signal;

    public sealed record ReputationReviewDue(Did Did) : Signal;

    // ---- from other state machines ----

    /// <summary>To a session: send this message to its peer.</summary>
    public sealed record Send(Link Link, GossipMessage Message) : Signal;

    /// <summary>
    /// From a session: a message from its peer. Its bytes are returned with
    /// <see cref="Effect.Credit"/> once they are stored or refused.
    /// </summary>
    public sealed record Received(Link Link, Did From, GossipMessage Message, int Bytes) : Signal
    {
        /// <summary>With the answer to a pull: the page size that suits the link.</summary>
        internal int PageBytes { get; init; }
    }

    /// <summary>From a session: a pull is waiting for a link that is slow but moving.</summary>
    internal sealed record PullDelayed(TopicId Topic, Link Link, long Request) : Signal;

    /// <summary>From a session: an erasure request is waiting for such a link.</summary>
    internal sealed record ErasurePullDelayed(TopicId Topic, Link Link) : Signal;

    /// <summary>From a session: the round that this node began is waiting for data.</summary>
    internal sealed record RoundDelayed(Link Link) : Signal;

    public sealed record PeerUp(Link Link, Peer Peer) : Signal;

    public sealed record PeerDown(Link Link, string Reason) : Signal
    {
        /// <summary>Whether one side announced that it stops.</summary>
        public bool IsLeaving { get; init; }
    }

    /// <summary>
    /// A peer misbehaved. <paramref name="By"/> is null when the reporting state machine does not
    /// know the peer's identity: then the link tells it.
    /// </summary>
    public sealed record Misbehaved(Link Link, Did? By, Misconduct Kind, string Evidence) : Signal;

    /// <summary>
    /// An entry arrived with an invalid signature. Reputation blames the sender only if it is also
    /// the entry's author, because relays pass on entries of others.
    /// </summary>
    public sealed record NotSigned(Link Link, Did Author, string Evidence) : Signal;

    /// <summary>A peer served something useful of what it had offered.</summary>
    public sealed record PromiseKept(Link Link) : Signal;

    /// <summary>
    /// Complete lists of restricted identities. Quarantined peers are neither dialled nor asked for
    /// entries while others are there; barred peers get no link at all, and are told why.
    /// </summary>
    public sealed record PeerRestrictions(
        ImmutableSortedSet<Did> Quarantined, ImmutableSortedDictionary<Did, string> Barred)
        : Signal
    {
        public static readonly PeerRestrictions None =
            new([], ImmutableSortedDictionary<Did, string>.Empty);

        /// <summary>
        /// True for a quarantined peer while one of these is not: the suspicion may be wrong.
        /// </summary>
        internal bool PassesOver(Did peer, IEnumerable<Did> peers) =>
            Quarantined.Contains(peer) && !peers.All(Quarantined.Contains);
    }

    /// <summary>This node carries the topic, and <see cref="Readers"/> may read it.</summary>
    public sealed record TopicCarried(TopicId Topic, TopicName Name) : Signal
    {
        /// <summary>Nobody, in a topic with an owner, until its policy is known.</summary>
        public ReadAccess Readers { get; init; } =
            Name.IsPublic ? ReadAccess.Everyone : ReadAccess.Nobody;

        /// <summary>Those that may write; nobody in a public topic, where that means nothing.
        /// </summary>
        internal ReadAccess Writers { get; init; } = ReadAccess.Nobody;

        /// <summary>
        /// The keys that the policy names, even while the topic is shared with nobody. Null while
        /// the topic's actor starts, which changes no invitation.
        /// </summary>
        internal ReadAccess? Invited { get; init; }

        /// <summary>
        /// The owner and its successors, for whom <c>retention.keep-unsent</c> keeps entries.
        /// Everyone if this node is one of them, or if the topic is public.
        /// </summary>
        internal ReadAccess Custodians { get; init; } =
            Name.IsPublic ? ReadAccess.Everyone : ReadAccess.Nobody;

        /// <summary>The links on which it is shared with them.</summary>
        public TopicScope Scope { get; init; }

        /// <summary>Policy entries and key rotations, in no order; none in a public topic.
        /// </summary>
        internal ImmutableArray<Entry> Policy { get; init; } = [];

        /// <summary>Policy entries to offer to keys that are not among the readers.</summary>
        internal ImmutableDictionary<Did, ImmutableArray<Entry>>? Notices { get; init; }

        /// <summary>Whether keys wait for <see cref="FoundEqual"/>.</summary>
        internal bool HasUnconfirmed { get; init; }

        /// <summary>The topic's limits on this node. Null while the topic's actor starts.</summary>
        internal AppliedLimits? Limits { get; init; }

        /// <summary>This node, whose entries some limits spare. It is set with them.</summary>
        internal Did? Author { get; init; }

        /// <summary>The keys that this node had before rotations. Their entries are its own.
        /// </summary>
        internal ImmutableArray<Did> FormerKeys { get; init; } = [];

        /// <summary>To a session: what the application's other instances are told.</summary>
        internal LatestTerms? Latest { get; init; }

        /// <summary>To a session: the scope of the unjoined topic whose requests these are.
        /// </summary>
        internal TopicScope? SourceScope { get; init; }

        /// <summary>Whether the node has left the topic, which nobody may read then.</summary>
        internal bool IsLeft { get; init; }
    }

    /// <summary>To a topic: a round found that a peer holds all that these digests show.</summary>
    internal sealed record FoundEqual(TopicId Topic, IEnumerable<LogDigest> Digests) : Signal;

    /// <summary>
    /// Age and bytes up to which a topic's policy lets nodes keep entries; zero: no limit.
    /// </summary>
    public sealed record RetentionTermsChanged(
        TopicId Topic, TimeSpan Keep, long KeepBytes) : Signal;

    /// <summary>To a topic: a library has declared these limits, in place of earlier ones.
    /// </summary>
    internal sealed record LimitsDeclared(TopicId Topic, TopicLimits Limits) : Signal;

    /// <summary>To a topic, from its actor: these facts hold for the next step.</summary>
    internal sealed record FactsChanged(TopicFacts Facts) : Signal;

    /// <summary>To retention, from its actor: whether the limits of a shared store delete entries.
    /// </summary>
    internal sealed record SharedLimitsChecked(TopicId Topic, bool IsBounded) : Signal;

    /// <summary>Tells the sessions that a topic has new terms, or none any more.</summary>
    internal sealed record LatestChanged(TopicId Topic, LatestTerms? Terms = null) : Signal;

    /// <summary>A round found that the owner or a successor holds logs up to these slots.</summary>
    internal sealed record HeldByCustodian(TopicId Topic, ImmutableArray<Dot> Heads) : Signal;

    /// <summary>Peers that keep no less than this node have held its logs up to these slots.
    /// </summary>
    internal sealed record HeldByPeers(TopicId Topic, ImmutableArray<Dot> Heads) : Signal;

    /// <summary>To retention: a memory topic holds about this many bytes.</summary>
    internal sealed record MemoryUsed(TopicRef Topic, long Bytes) : Signal;

    /// <summary>To a memory topic: shrink to this size, because all together hold too much.
    /// </summary>
    internal sealed record MemoryReclaimed(TopicId Topic, long Bytes) : Signal;

    /// <summary>Entries of a memory topic may have expired, or a wait for some may be over.
    /// </summary>
    internal sealed record MemoryDue(TopicId Topic) : Signal;

    /// <summary>A memory topic no longer remembers these logs, which were empty for long.</summary>
    internal sealed record LogsForgotten(TopicId Topic, ImmutableArray<LogId> Logs) : Signal;

    /// <summary>To retention: measure this latest-value topic even if it has no limits.</summary>
    internal sealed record CompactionWanted(TopicId Topic) : Signal;

    /// <summary>To a topic: these entries are damaged on disk; ask a peer for them.</summary>
    public sealed record Refetch(TopicId Topic, ImmutableArray<Dot> Damaged) : Signal;

    /// <summary>To a topic: whether what its entities need exceeds this node's quota.</summary>
    public sealed record QuotaChecked(TopicId Topic, bool IsExceeded) : Signal
    {
        /// <summary>Whether the entries that consumers and peers need fill a quota.</summary>
        internal bool IsFull { get; init; }
    }

    /// <summary>To a topic: its messages are deleted at this age.</summary>
    internal sealed record KeepPassed(TopicId Topic, TimeSpan Keep) : Signal;

    /// <summary>To a topic: delete the entries below these slots.</summary>
    public sealed record Trim(TopicId Topic, ImmutableArray<Dot> Floors) : Signal
    {
        /// <summary>The same deletion, divided by <see cref="DeletionSteps"/>.</summary>
        internal ImmutableArray<ImmutableArray<Dot>> Steps { get; init; } = [];
    }

    /// <summary>One of the steps of a <see cref="Trim"/>; answered when it is durable.</summary>
    internal sealed record TrimStep(TopicId Topic, CallId Call, ImmutableArray<Dot> Floors)
        : Called(Topic, Call);

    /// <summary>Members of a topic that this node carries, and where they may be dialled.</summary>
    public sealed record MemberAddresses(
        TopicId Topic, ImmutableArray<(Did Did, string Address)> Members)
        : Signal;

    /// <summary>The known peers that may be dialled; complete.</summary>
    public sealed record PeersKnown(ImmutableArray<PeerRecord> Peers) : Signal;

    /// <summary>Nobody, or another node, answers where this record says, again and again.</summary>
    public sealed record PeerUnreachable(PeerRecord Peer) : Signal;

    /// <summary>A node was removed or replaced, so it is no longer expected back.</summary>
    internal sealed record PeerForgotten(Did Peer) : Signal
    {
        public bool KeepsAddress { get; init; }
    }

    /// <summary>Whether the peer at a link carries a topic that this node carries too.</summary>
    public sealed record Subscribed(Link Link, Did Did, TopicId Topic, bool IsSubscribed) : Signal
    {
        /// <inheritdoc cref="GossipMessage.Hello.IsBasic"/>
        internal bool IsBasic { get; init; }

        /// <summary>
        /// Whether the limits that the peer has for this single topic are shorter than this node's.
        /// </summary>
        internal bool KeepsLess { get; init; }

        /// <inheritdoc cref="GossipMessage.Hello.HasNoDisk"/>
        internal bool HasNoDisk { get; init; }

        /// <summary>Whether the peer is a cluster member.</summary>
        internal bool IsMember { get; init; }

        /// <inheritdoc cref="Peer.ServiceName"/>
        internal string? Service { get; init; }

        /// <summary>Whether the peer keeps the topic in the same rows as this node.</summary>
        internal bool SharesStore { get; init; }

        /// <summary>
        /// The peer's process, if it reads <see cref="GossipMessage.LogGuard"/>; otherwise null.
        /// </summary>
        internal ulong? GuardingInstance { get; init; }

        /// <summary>The peer's instance if it reads direct messages in this topic, or null.
        /// </summary>
        internal ulong? DirectInstance { get; init; }

        /// <inheritdoc cref="SharedTopics.TakesPartInGroups"/>
        internal bool TakesPartInGroups { get; init; }

        /// <summary>Whether this node dialled the peer.</summary>
        public bool IsOutbound { get; init; }

        /// <summary>Time from this node's hello to the first word that needed it.</summary>
        public TimeSpan RoundTrip { get; init; }

        /// <summary>For a memory topic: when the member first connected in this run.</summary>
        internal TimeSpan? FirstContact { get; init; }

        /// <summary>For a memory topic: since when a shared database has shown the peer running.
        /// </summary>
        internal TimeSpan? UnreachedSince { get; init; }
    }

    /// <summary>All subscribers that are outside the topic's mesh: they get no heads.</summary>
    public sealed record MeshChanged(TopicId Topic, ImmutableHashSet<Link> Outside) : Signal;

    /// <summary>Digest of a log as it is stored. Sent only after the commit.</summary>
    public sealed record Advanced(TopicId Topic, LogDigest Digest) : Signal;

    /// <summary>Replaces an <see cref="Advanced"/> for each log of a topic with many.</summary>
    internal sealed record AllAdvanced(TopicId Topic, DigestTable Digests) : Signal;

    /// <summary>A publish waits until peers have stored its entry.</summary>
    internal sealed record AcksAwaited(TopicId Topic) : Signal;

    /// <summary>The peers that acknowledge first; none if all should compete again.</summary>
    internal sealed record FastestPeersChanged(TopicId Topic, ImmutableArray<Did> Peers) : Signal;

    /// <summary>The entries that wait for a shared push may be due.</summary>
    internal sealed record PushDue(TopicId Topic) : Signal;

    /// <summary>A publish may have waited long enough for a peer to confirm its log.</summary>
    internal sealed record ClaimDue(TopicId Topic) : Signal;

    /// <summary>An author may have missed the evidence of a fork in its log.</summary>
    internal sealed record ForkSearchDue(TopicId Topic) : Signal;

    /// <summary>To every topic: the store has lost commits, so positions must be skipped.</summary>
    internal sealed record RolledBack : Signal;

    /// <summary>To a topic: send these withdrawn entries, all of one log, to their author.
    /// </summary>
    internal sealed record ReturnEntries(TopicId Topic, ImmutableArray<Entry> Entries) : Signal;

    /// <summary>The topic stops, so no entry may wait for a shared push any longer.</summary>
    internal sealed record FlushPushes(TopicId Topic, CallId Call) : Called(Topic, Call);

    /// <summary>The root of a topic's erasures. Sent only after the commit.</summary>
    internal sealed record ErasuresChanged(TopicId Topic, UInt128 Root) : Signal;

    /// <summary>The topic's policy revokes all of this log: it has no digest any more.</summary>
    public sealed record Withdrawn(TopicId Topic, LogId Log) : Signal;

    /// <summary>
    /// A peer sent digests that differ from this node's: in a round, or as heads outside any.
    /// </summary>
    public sealed record DigestsReceived(
        Link Link, TopicId Topic, RoundId? Round, ImmutableArray<LogDigest> Rows)
        : Signal
    {
        /// <summary>In a round: the root of the peer's erasures; 0 for none.</summary>
        internal UInt128 Erasures { get; init; }
    }

    /// <summary>
    /// Everything the peer showed in this round is held here, under the same ids.
    /// </summary>
    public sealed record CaughtUp(Link Link, TopicId Topic, RoundId Round) : Signal;

    /// <summary>
    /// To the version vectors: tell what is held now. Answered by <see cref="SnapshotTaken"/>.
    /// </summary>
    public sealed record TakeSnapshot(Link Link, RoundId Round) : Signal
    {
        /// <summary>Whether the round has a key: its roots are others.</summary>
        public bool IsKeyed { get; init; }
    }

    /// <summary>Every topic that this node carries, for a round with this peer.</summary>
    public sealed record SnapshotTaken(
        Link Link, RoundId Round, ImmutableArray<TopicSnapshot> Topics) : Signal;

    /// <summary>
    /// Digests that a peer has shown in a round; or, when both were found equal, those of this node
    /// that were compared.
    /// </summary>
    public sealed record PeerCompared(
        Link Link,
        ImmutableArray<(TopicId Topic, IEnumerable<LogDigest> Digests)> Topics,
        bool IsEqual) : Signal
    {
        internal Did? Peer { get; init; }

        /// <summary>Whether this node has a shared store, and the peer has never used it.</summary>
        internal bool IsOutsideSharedStore { get; init; }

        /// <summary>The topics of which this node holds all that the peer had.</summary>
        internal ImmutableArray<TopicId> Fetched { get; init; } = [];

        /// <summary>When the round began.</summary>
        internal TimeSpan AsOf { get; init; }
    }
}

/// <summary>Reason for a lookup of stored headers.</summary>
internal abstract record LookupReason
{
    private LookupReason()
    {
    }

    /// <summary>This entry or header may be a duplicate, or prove a fork.</summary>
    public sealed record OfHeader(SignedHeader Header, Link From) : LookupReason;

    /// <summary>A peer sent a proof that this log is closed.</summary>
    public sealed record OfProof(ClosureProof Proof) : LookupReason;

    /// <summary>A peer claims an id at the head of a log.</summary>
    public sealed record OfClaim(Link From, LogDigest Digest) : LookupReason;

    /// <summary>The policy revokes the log from this slot on: the id before it is needed.</summary>
    public sealed record OfRevocation(long End) : LookupReason;

    /// <summary>The policy has raised the log's end: the entries past it are needed.</summary>
    internal sealed record OfReopening : LookupReason;

    /// <summary>A step of a search by <see cref="HiddenForks"/>.</summary>
    /// <param name="Slots">The held slots that remain to be searched.</param>
    /// <param name="Higher">A header above them; null while that header is being read.</param>
    /// <param name="Lower">The lowest header so far that is dated after the higher one.</param>
    internal sealed record OfHiddenFork(
        SeqRange Slots, SignedHeader? Higher = null, SignedHeader? Lower = null) : LookupReason;
}
