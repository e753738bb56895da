namespace Gossip.Actors;

/// <summary>
/// Limits on sizes and counts. Each bounds what a peer or a user can make this node hold.
/// </summary>
public sealed record GossipLimitOptions
{
    /// <summary>The bytes of a frame that a page must leave for the rest of its message.</summary>
    internal const int PageHeadroom = 16 * 1024;

    /// <summary>Largest frame received or sent, in bytes. The largest entry fits into it.</summary>
    public int FrameBytesMax { get; init; } = 1024 * 1024;

    /// <summary>
    /// Largest payload, in bytes. Put larger content in a blob store and publish its hash. The
    /// default leaves room for the headers in an entry, also for those of an MQTT message.
    /// </summary>
    public int PayloadBytesMax { get; init; } = 900 * 1024;

    /// <summary>
    /// Largest answer to a pull, in bytes; small, so that control messages never wait long behind
    /// it.
    /// </summary>
    public int PageBytesMax { get; init; } = 512 * 1024;

    /// <summary>Most entries in one answer to a pull.</summary>
    public int PageEntriesMax { get; init; } = 4096;

    /// <summary>Bytes received from one peer and not yet stored; then reading pauses.</summary>
    public int CreditBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>
    /// Bytes received from all peers and not yet stored; at the limit reading pauses, but each peer
    /// may always have one frame. Several peers can fill it while a disk is slow; it is far below
    /// the memory of a small machine.
    /// </summary>
    public int ReceivedBytesMax { get; init; } = 64 * 1024 * 1024;

    /// <summary>Bytes queued to one peer, for each send priority.</summary>
    public int SendQueueBytesMax { get; init; } = 4 * 1024 * 1024;

    /// <summary>
    /// Bytes of own entries that may be queued beyond that, for a second; large ones are in memory
    /// once for all peers. The default is half a second of a flood, since a peer's disk or
    /// collector may pause so long. 0: none.
    /// </summary>
    public int SendBurstBytesMax { get; init; } = 32 * 1024 * 1024;

    /// <summary>Signals waiting in one actor's mailbox.</summary>
    public int MailboxMax { get; init; } = 8192;

    /// <summary>
    /// Open connections; each costs about 100 KiB. At most half of them are accepted ones, so that
    /// incoming connections cannot displace those that this node dials.
    /// </summary>
    public int ConnectionsMax { get; init; } = 256;

    /// <summary>Most accepted connections; the other half is for those dialled here.</summary>
    internal int AcceptedMax => ConnectionsMax - ConnectionsMax / 2;

    /// <summary>
    /// Accepted connections from one remote address (IPv6: one /64). Enough for a company behind
    /// one router, and half of all accepted connections.
    /// </summary>
    public int ConnectionsPerAddressMax { get; init; } = 64;

    /// <summary>
    /// Whether the limit per address applies to loopback, too. Off, because a development machine
    /// runs many nodes, and a local process needs no connections to do harm.
    /// </summary>
    public bool LoopbackLimited { get; init; }

    /// <summary>
    /// Connections with one identity, from all its processes. Enough for a service that runs a few
    /// processes under one key, while each of them restarts.
    /// </summary>
    public int ConnectionsPerIdentityMax { get; init; } = 16;

    /// <summary>
    /// Connections with one process; two, because both sides may dial at the same time.
    /// </summary>
    public int ConnectionsPerProcessMax { get; init; } = 2;

    /// <summary>
    /// Accepted connections whose handshake has not ended. A new one replaces the oldest, first
    /// among those without a complete TLS ClientHello. To keep honest peers out, a flood needs this
    /// many within the time of one handshake. A connection that sent its ClientHello costs about 50
    /// KiB.
    /// </summary>
    public int HandshakesMax { get; init; } = 512;

    /// <summary>
    /// Topics that one peer may name on one link although this node does not carry them. Further
    /// ones are learned when this node joins them.
    /// </summary>
    public int TopicsPerPeerMax { get; init; } = 4096;

    /// <summary>Events queued for one watcher; further ones are dropped and counted.</summary>
    public int EventsMax { get; init; } = 4096;

    /// <summary>
    /// Arrivals, and refusals, of entries that are remembered to answer where an entry came from;
    /// each takes 100 bytes. Entries that came together from one peer are one arrival.
    /// </summary>
    public int TracesMax { get; init; } = 4096;

    /// <summary>
    /// The number of topics, of subscriptions, of consumer groups and of topic actors that get
    /// metrics of their own. The default stays below OpenTelemetry's limit of 2,000 series for each
    /// metric.
    /// </summary>
    public int MetricSeriesMax { get; init; } = 1000;

    /// <summary>Failures in a row on one entry after which a topic actor is parked.</summary>
    public int ActorFailuresMax { get; init; } = 3;

    /// <summary>
    /// Positions between two snapshots of a topic actor; a restart replays no more than this.
    /// </summary>
    public int ActorSnapshotEvery { get; init; } = 10_000;

    /// <summary>Largest snapshot, in bytes; each one is written completely.</summary>
    public int ActorSnapshotBytesMax { get; init; } = 16 * 1024 * 1024;

    /// <summary>
    /// Replicated entities of one class in memory; at the limit those that were not used for the
    /// longest time leave. Each costs its state and its newest events.
    /// </summary>
    public int EntitiesLiveMax { get; init; } = 10_000;

    /// <summary>Commands that wait for one replicated entity; further ones are refused.</summary>
    public int EntityCommandsMax { get; init; } = 1000;

    /// <summary>Publish calls waiting for their commit; further ones wait for room.</summary>
    public int PublishesMax { get; init; } = 8192;

    /// <summary>
    /// Attestations in memory, of 200 to 500 bytes each. Above the limit, only those of the
    /// viewpoints and of the identities that they trust are kept: scores depend on no others.
    /// </summary>
    public int TrustAttestationsMax { get; init; } = 131_072;

    /// <summary>
    /// The bytes of memory for all latest values, retained MQTT messages and delayed messages,
    /// above which the node refuses new keys. 0 means a fifth of the memory that the process may
    /// use, because replaced values stay in memory until the next snapshot.
    /// </summary>
    public long LatestMemoryMax { get; init; }

    internal IEnumerable<string> Refusals() => new[]
    {
        PageBytesMax <= (long)FrameBytesMax - PageHeadroom
            ? null
            : $"page-bytes-max: must be at least {PageHeadroom} below frame-bytes-max "
                + $"({FrameBytesMax}), not {PageBytesMax}",
        AtLeast("credit-bytes", CreditBytes, "frame-bytes-max", FrameBytesMax),
        AtLeast("received-bytes-max", ReceivedBytesMax, "credit-bytes", CreditBytes),
        AtLeast("send-queue-bytes-max", SendQueueBytesMax, "frame-bytes-max", FrameBytesMax),
    }.OfType<string>();

    internal static string? AtLeast(string key, double value, string other, double least) =>
        value < least
            ? FormattableString.Invariant($"{key}: must be at least {other} ({least}), not {value}")
            : null;
}
