using System.Collections.Immutable;

namespace Gossip.Actors;

/// <summary>Options of a publish: acknowledgements, an idempotency key and headers.</summary>
public sealed record PublishOptions
{
    /// <summary>Nodes that must hold the entry durably before the call completes.</summary>
    public Acks Acks { get; init; } = Acks.Local;

    /// <summary>
    /// How long to wait for peers; null takes the node's own (acks-timeout). The entry stays
    /// published whatever happens. A retry with a <see cref="MessageId"/> also waits up to this
    /// long for entries that must be delivered before its first attempt.
    /// </summary>
    public TimeSpan? AcksTimeout { get; init; }

    /// <summary>
    /// Identifies the message in its topic, so that a retry on any node is safe: 1 to 256 bytes. A
    /// node that already has the message writes nothing, waits for <see cref="Acks"/> and returns
    /// the receipt of that message. Other content fails with message-id-conflict. The second
    /// message of a batch gets the id <c>ID#1</c>, the third <c>ID#2</c>, and so on, so do not use
    /// such ids for other messages. The id is stored in the header <c>message-id</c>, and is
    /// recognized for <see cref="GossipRetentionOptions.MessageIdWindow"/>.
    /// </summary>
    public string? MessageId { get; init; }

    /// <summary>
    /// Key that prevents double publishing in this topic at this node. A second publish with the
    /// same key writes nothing. It returns the first receipts if its payloads and headers are the
    /// same, apart from the trace context, and fails with key-conflict otherwise.
    /// </summary>
    public PublishKey? Key { get; init; }

    /// <summary>
    /// Headers for every message of the call. A <c>content-type</c> applies only to strings and
    /// bytes, because a registered type sets its own. A string that is clearly not of that type is
    /// published as text, so the headers of a received message can be passed on.
    /// </summary>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }

    /// <summary>
    /// Messages with the same partition key are handled by one worker of a consumer group at a
    /// time, in causal order. It is stored in the header <c>partition-key</c>, and is ignored for a
    /// message whose type has its own: see <see cref="MessageTypes.PartitionBy{T}"/>. An empty key
    /// counts as none.
    /// </summary>
    public string? PartitionKey { get; init; }

    /// <summary>
    /// The subject of every message of the call, such as <c>orders.eu.placed</c>: tokens separated
    /// by dots, without white space and wildcards, and at most 256 bytes. It is stored in the
    /// header <c>subject</c>. Readers select by it with a <see cref="MessageSelector"/>.
    /// </summary>
    public string? Subject { get; init; }

    /// <summary>
    /// How long the messages are worth delivering; null means for ever. After that time,
    /// subscriptions, consumer groups and HTTP streams pass over them, each by its node's clock.
    /// Topic actors still get them, and they stay on the disk until retention deletes them. The
    /// deadline is stored in the header <c>gossip-expires</c>, and a retry does not extend it.
    /// </summary>
    public TimeSpan? TimeToLive { get; init; }

    /// <summary>
    /// How long to wait before the messages are published; null, zero or less publishes them now.
    /// The call completes when their schedule is durable, and <see cref="Acks"/> applies to that.
    /// A <see cref="TimeToLive"/> counts from the end of the delay.
    /// </summary>
    public TimeSpan? Delay { get; init; }

    /// <summary>
    /// Makes a delayed message a timer that can be reset: the message replaces the one that waits
    /// under this key in its topic, and <see cref="IGossipPublisher.CancelDelayedAsync"/> cancels
    /// it by this key. Unlike a message id, the key can be used again at any time. It has 1 to 256
    /// bytes. Without a <see cref="Delay"/>, the message is due at once.
    /// </summary>
    public string? DelayKey { get; init; }

    internal static PublishOptions Default { get; } = new();

    internal static PublishOptions Paced { get; } = new() { IsPaced = true };

    /// <summary>The only options with which a topic of schedules can be written.</summary>
    internal static PublishOptions ForSchedules { get; } =
        new() { WritesSchedules = true, SkipsCatchUp = true, NeedsNoStore = true };

    internal bool WritesSchedules { get; private init; }

    /// <summary>Whether the messages are stored as schedules.</summary>
    internal bool HasDelay => Delay > TimeSpan.Zero || DelayKey is not null;

    /// <summary>
    /// Whether the key may be repeated with other content. A topic actor that is replayed may
    /// compute other bytes.
    /// </summary>
    internal bool AllowsAnyContent { get; init; }

    /// <summary>
    /// Whether every message has an id of its own that is never used again. Such an id is also
    /// recognized after its window, while the message is stored. If the store does not index ids,
    /// it serves as a publish key, which takes one commit for each message.
    /// </summary>
    internal bool HasPermanentIds { get; init; }

    /// <summary>Receives ASCII text about input that is accepted but is probably a mistake.
    /// </summary>
    internal Action<string>? OnWarning { get; init; }

    /// <summary>Sees the serialized messages before any is stored, and throws to refuse them.
    /// </summary>
    internal Action<ImmutableArray<Payload>>? Admit { get; init; }

    /// <summary>
    /// Says whether the stored message that a handler repeats, at an index of the call, still has
    /// its effect. If not, the message is written again.
    /// </summary>
    internal Func<int, Receipt, bool>? IsStillInEffect { get; init; }

    /// <summary>Receives the places of the messages when they are stored on this node.</summary>
    internal Action<ImmutableArray<Receipt>>? OnStored { get; init; }

    /// <summary>
    /// Is set where a retry is judged by what this node has stored, as for the commands of entities
    /// and the records of MQTT sessions. No peer may then get the entry before this node has it.
    /// </summary>
    internal bool ForbidsEarlyPush { get; init; }

    /// <summary>Whether the caller has caught up with a shared database, or need not do so.
    /// </summary>
    internal bool SkipsCatchUp { get; init; }

    /// <summary>
    /// Whether the caller itself limits how much it has unfinished, as a relay does. The call then
    /// counts towards the node's memory for publishes, but is never refused for it.
    /// </summary>
    internal bool IsPaced { get; init; }

    /// <summary>
    /// Whether a paced call passes on the application's messages. A full topic refuses those, but
    /// not the node's own writes.
    /// </summary>
    internal bool IsRelayed { get; init; }

    /// <summary>Whether the write is the node's own, which it also makes without a store.</summary>
    internal bool NeedsNoStore { get; init; }

    /// <summary>Returns the options for a batch whose messages have their own ids.</summary>
    /// <exception cref="ArgumentException">The options identify the whole call.</exception>
    internal static PublishOptions ForBatch(PublishOptions? options) =>
        options is { Key: not null } or { MessageId: not null } or { DelayKey: not null }
            ? throw new ArgumentException(
                "The options of PublishBatchAsync cannot have a key or a message id. Give each "
                + "message its own MessageId or DelayKey, or use PublishManyAsync.",
                nameof(options))
            : options ?? Default;
}

/// <summary>Where an entry must be durable: on this node, or also on a number of peers.</summary>
public readonly record struct Acks
{
    private Acks(int peers) => PeerCount = peers;

    /// <summary>The most peers that can be asked for.</summary>
    public const int PeersMax = 1024;

    /// <summary>This node's disk.</summary>
    public static Acks Local => default;

    /// <summary>Peers beside this node; 0 is <see cref="Local"/>.</summary>
    public int PeerCount { get; }

    /// <summary>This node's disk, and those of this many other identities.</summary>
    /// <exception cref="ArgumentOutOfRangeException">Not 1 to 1,024.</exception>
    public static Acks Peers(int count) => count is >= 1 and <= PeersMax
        ? new(count)
        : throw new ArgumentOutOfRangeException(
            nameof(count), count, $"Acks.Peers takes 1 to {PeersMax} peers.");

    public override string ToString() => PeerCount == 0 ? "local" : $"peers({PeerCount})";
}

/// <summary>
/// Fewer peers than asked for hold the entry at the deadline: code acks-missing. The entry is
/// published, durable here, and still being sent to peers; do not publish it again without a key.
/// </summary>
public sealed class AcknowledgementException : GossipException
{
    private const string NobodyHasJoined =
        "No connected peer has joined the topic. Check that another node is connected, and add the "
        + "topic to its gossip.topics. ";

    public AcknowledgementException(ImmutableArray<Receipt> receipts, int asked)
        : this(receipts, asked, UncountedPeers.None)
    {
    }

    internal AcknowledgementException(
        ImmutableArray<Receipt> receipts, int asked, UncountedPeers uncounted)
        : base(GossipErrorCodes.AcksMissing, Describe(receipts, asked, uncounted)) =>
        (Receipts, Uncounted) = (receipts, uncounted);

    /// <summary>Receipts of the published payloads, with the peers that hold them.</summary>
    public ImmutableArray<Receipt> Receipts { get; }

    /// <summary>
    /// The receipts of a call of <see cref="IGossipPublisher"/>, in the order of its messages. It
    /// is empty for the calls that return a <see cref="Receipt"/>.
    /// </summary>
    public IReadOnlyList<PublishReceipt> Published { get; init; } = [];

    internal UncountedPeers Uncounted { get; }

    private static string Describe(
        ImmutableArray<Receipt> receipts, int asked, UncountedPeers uncounted)
    {
        var holders = receipts.MinBy(receipt => receipt.Holders.Length)!.Holders;
        return $"The publish is stored on this node, but only {holders.Length} of {asked} peers "
            + "acknowledged "
            + $"it{(holders.IsEmpty ? "" : ": ")}{string.Join(", ", holders.Select(h => h.Tail))}. "
            + (uncounted.HasNobodyJoined ? NobodyHasJoined : "")
            + DescribeShorter([.. uncounted.Shorter.Except(holders)])
            + DescribeWithoutDisk([.. uncounted.WithoutDisk.Except(holders)])
            + "Nodes that join the topic later still receive the message. To retry without "
            + "duplicates, publish with a message id or an idempotency key.";
    }

    private static string DescribeShorter(Did[] peers) => peers.Length == 0
        ? ""
        : "These connected peers do not count, because their limits for the topic are shorter "
            + $"than this node's: {string.Join(", ", peers.Select(peer => peer.Tail))}. A retry "
            + "cannot succeed until they keep as much as this node, or other peers store it. ";

    private static string DescribeWithoutDisk(Did[] peers) => peers.Length == 0
        ? ""
        : "These connected peers do not count, because they keep their messages on an ephemeral "
            + $"disk or only in memory: {string.Join(", ", peers.Select(peer => peer.Tail))}. Give "
            + "them a data directory that lasts, or a database. ";
}
