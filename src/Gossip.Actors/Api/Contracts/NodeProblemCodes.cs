namespace Gossip.Actors.Api.Contracts;

/// <summary>The values of <see cref="NodeProblem.Code"/> that this package reports.</summary>
internal static class NodeProblemCodes
{
    /// <summary>A background job has failed, and is being retried.</summary>
    public const string JobFailed = "job-failed";

    /// <summary>A source of problems has thrown an exception.</summary>
    public const string SourceFailed = "problem-source-failed";

    /// <summary>The node cannot listen at its address.</summary>
    public const string NotListening = "not-listening";

    /// <summary>A listener refuses connections, because few file descriptors are left.</summary>
    public const string FileDescriptorsLow = "file-descriptors-low";

    /// <summary>The node has not received the policy of an owned topic.</summary>
    public const string TopicNoPolicy = "topic-no-policy";

    /// <summary>The node has no invitation to an owned topic.</summary>
    public const string TopicNotInvited = "topic-not-invited";

    /// <summary>An owned topic does not replicate with a peer whose invitation is unconfirmed.
    /// </summary>
    public const string TopicPeerUnconfirmed = "topic-peer-unconfirmed";

    /// <summary>No member answered during the first catch-up.</summary>
    public const string TopicNoAnswer = "topic-no-answer";

    /// <summary>The peer from which the node was catching up has disconnected.</summary>
    public const string TopicInterrupted = "topic-interrupted";

    /// <summary>The first catch-up is slow, or began late.</summary>
    public const string TopicCatchingUp = "topic-catching-up";

    /// <summary>The node lacks messages that a connected member has.</summary>
    public const string TopicBehind = "topic-behind";

    /// <summary>Messages wait for earlier ones that have not arrived.</summary>
    public const string TopicBlocked = "topic-blocked";

    /// <summary>The node cannot store the messages of a topic.</summary>
    public const string TopicNotStored = "topic-not-stored";

    /// <summary>Readers are waiting for the store to work again.</summary>
    public const string StoreUnavailable = "store-unavailable";

    /// <summary>A consumer or a call waits for a topic that the hub has not sent.</summary>
    public const string TopicAwaited = "topic-awaited";

    /// <summary>This site has the member secret of its hub, and so does not connect.</summary>
    public const string SiteHasHubSecret = "site-has-hub-secret";

    /// <summary>This site has not received its own topic.</summary>
    public const string SiteNotAdded = "site-not-added";

    /// <summary>A site has been offline for longer than <c>fleet.offline-warning</c>.</summary>
    public const string SiteOverdue = "site-overdue";

    /// <summary>This site's hub refuses its connections.</summary>
    public const string SiteRefused = "site-refused";

    /// <summary>Peers hold a topic that this node's key has founded, and that it lacks.</summary>
    public const string TopicForgotten = "topic-forgotten";

    /// <summary>Two topics of one owner have the same name.</summary>
    public const string TopicDuplicated = "topic-duplicated";

    /// <summary>The node holds withdrawn messages that nobody has dealt with.</summary>
    public const string MessagesWithdrawn = "messages-withdrawn";

    /// <summary>Two running processes use one node key.</summary>
    public const string KeyShared = "key-shared";

    /// <summary>The node's clock has jumped, or no majority of its members agrees with it.
    /// </summary>
    public const string ClockInDoubt = "clock-in-doubt";

    /// <summary>
    /// The node holds back steps that cannot be undone, such as publishing delayed messages,
    /// because it may have missed writes.
    /// </summary>
    public const string ActionsHeld = "actions-held";

    /// <summary>The node has recently refused publishes, because too many were unfinished.
    /// </summary>
    public const string PublishesRefused = "publishes-refused";

    /// <summary>A reader makes no progress although messages are waiting.</summary>
    public const string ReaderStuck = "reader-stuck";

    /// <summary>A reader waits at a message that it cannot read.</summary>
    public const string MessageUnreadable = "message-unreadable";

    /// <summary>This node's worker of a consumer group makes no progress.</summary>
    public const string GroupStuck = "group-stuck";

    /// <summary>A notice that a consumer group, or one of its workers, is paused.</summary>
    public const string GroupPaused = "group-paused";

    /// <summary>A notice that a consumer group has waiting messages and no worker.</summary>
    public const string GroupNoWorkers = "group-no-workers";

    /// <summary>A worker waits, because its group belongs to another application.</summary>
    public const string GroupOtherApplication = "group-other-application";

    /// <summary>A worker waits, because its group appears to have been renamed.</summary>
    public const string GroupRenamed = "group-renamed";

    /// <summary>A worker gets messages without the partition key that it expects.</summary>
    public const string PartitionKeyMissing = "partition-key-missing";

    /// <summary>In an open network, no peer of a consumer group is a cluster member.</summary>
    public const string GroupNoMembers = "group-no-members";

    /// <summary>Handlers of a responder are still running long after their requests timed out.
    /// </summary>
    public const string ResponderStuck = "responder-stuck";

    /// <summary>A topic actor or an entity class is parked.</summary>
    public const string ActorParked = "actor-parked";

    /// <summary>A topic actor or an entity class is parked, because it appears to be renamed.
    /// </summary>
    public const string ActorRenamed = "actor-renamed";

    /// <summary>A topic actor or an entity class is waiting for its database.</summary>
    public const string ActorWaiting = "actor-waiting";

    /// <summary>An event or a checkpoint of a replicated entity has failed.</summary>
    public const string EntityFailed = "entity-failed";

    /// <summary>A latest-value topic lacks entries that no snapshot covers.</summary>
    public const string LatestIncomplete = "latest-incomplete";

    /// <summary>A latest-value topic depends on a snapshot that was withdrawn.</summary>
    public const string LatestWithdrawn = "latest-withdrawn";

    /// <summary>A latest-value topic refuses new keys because of its size.</summary>
    public const string LatestFull = "latest-full";

    /// <summary>Latest values were enabled for a topic that has messages without a key.</summary>
    public const string LatestTopicConflict = "latest-topic-conflict";

    /// <summary>A delayed message is due, but cannot be published.</summary>
    public const string DelayedMessageFailed = "delayed-message-failed";

    /// <summary>A recurring message that this node declares is not being published.</summary>
    public const string RecurringOverdue = "recurring-overdue";

    /// <summary>An outbox cannot read or publish its messages.</summary>
    public const string OutboxFailed = "outbox-failed";

    /// <summary>The instance can no longer use its seat, and must be restarted.</summary>
    public const string SeatLost = "seat-lost";

    /// <summary>Another instance uses the shared database, but is not connected.</summary>
    public const string SeatUnreachable = "seat-unreachable";

    /// <summary>The instance cannot import a seat of an earlier release.</summary>
    public const string SeatUnreadable = "seat-unreadable";

    /// <summary>A vacant seat was written by a newer release.</summary>
    public const string SeatTooNew = "seat-too-new";

    /// <summary>Another application keeps messages that this instance's limits would delete.
    /// </summary>
    public const string RetentionOverridden = "retention-overridden";

    /// <summary>A consumer or a peer still needs messages that are beyond a limit.</summary>
    public const string RetentionHeld = "retention-held";

    /// <summary>Such messages fill a quota, so their topic refuses publishes.</summary>
    public const string TopicFull = "topic-full";

    /// <summary>The disk of the data directory has little free space.</summary>
    public const string DiskNearlyFull = "disk-nearly-full";

    /// <summary>An instance with a seat dials a node, and one of the two refuses the other.
    /// </summary>
    public const string PeerRefused = "peer-refused";

    /// <summary>A peer is refused, because it runs release 0.5.0 or earlier.</summary>
    public const string PeerOutdated = "peer-outdated";

    /// <summary>An application with a shared database has never reached a bootstrap address.
    /// </summary>
    public const string BootstrapUnanswered = "bootstrap-unanswered";
}
