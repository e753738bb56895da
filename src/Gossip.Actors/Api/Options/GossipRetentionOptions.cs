namespace Gossip.Actors;

/// <summary>
/// Limits on stored entries, in addition to each topic's policy. The oldest entries are removed,
/// except for the last one of each log (but see <see cref="DeleteIdleLogs"/>). Apart from
/// <see cref="Topics"/>, the limits spare what a consumer or a peer still needs, and a topic
/// refuses publishes if that fills a quota. System topics are never trimmed.
/// </summary>
public sealed record GossipRetentionOptions
{
    static GossipRetentionOptions()
    {
        SettingConverter.RegisterListOf<TopicRef>();
        SettingConverter.RegisterListOf<Did>();
        SettingConverter.RegisterListOf<TopicLimits>();
    }

    /// <summary>
    /// Longest age of an entry, counted from when the first cluster member received it. Zero, the
    /// default, means no limit, so that nothing is deleted unless you ask for it.
    /// </summary>
    public TimeSpan Keep { get; init; }

    /// <summary>
    /// Time for which a publish key is remembered. Zero, the default, keeps keys permanently, so
    /// that no retry is too late. The keys of topic actors never expire.
    /// </summary>
    public TimeSpan KeepKeys { get; init; }

    /// <summary>
    /// Time for which a latest-value topic remembers a deleted or expired key, so that an older
    /// write which arrives late loses to it. The default of one day outlasts most partitions.
    /// </summary>
    public TimeSpan KeepDeletions { get; init; } = TimeSpan.FromDays(1);

    /// <summary>
    /// Time after a publish in which its message id is recognized. The default of one day outlasts
    /// the retries of clients and of consumer groups. Use the same value on all nodes.
    /// </summary>
    public TimeSpan MessageIdWindow { get; init; } = TimeSpan.FromDays(1);

    /// <summary>Bytes of entries of one topic; 0: no bound.</summary>
    public long TopicBytesMax { get; init; }

    /// <summary>
    /// Bytes of entries of all topics together, protected ones too; 0: no bound.
    /// </summary>
    public long BytesMax { get; init; }

    /// <summary>
    /// Limits for single topics and patterns. For each limit, the most specific element that sets
    /// it replaces <see cref="Keep"/> or <see cref="TopicBytesMax"/>, and what a library has
    /// declared. These limits also delete messages that consumers have not read.
    /// </summary>
    public IReadOnlyList<TopicLimits> Topics { get; init; } = [];

    /// <summary>
    /// How long a memory topic keeps an entry, unless <see cref="Topics"/> or a library sets
    /// another time. The default of one minute outlasts a restart and a short network failure.
    /// </summary>
    public TimeSpan MemoryKeep { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The quota of each memory topic, unless <see cref="Topics"/> or a library sets another one.
    /// The default of 16 MiB holds a minute of 200 small entries a second.
    /// </summary>
    public long MemoryTopicBytesMax { get; init; } = 16 << 20;

    /// <summary>
    /// The quota of all memory topics together; the largest ones shrink first. The default of 128
    /// MiB leaves room for the application in a small container.
    /// </summary>
    public long MemoryBytesMax { get; init; } = 128 << 20;

    /// <summary>
    /// Time after their arrival here in which entries are not removed for their size, so that a
    /// peer that was briefly away still gets them. Until then the store may exceed its limits.
    /// </summary>
    public TimeSpan Grace { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Longest downtime of the node that counts for the age of entries. A longer one may be a wrong
    /// clock, and is ignored.
    /// </summary>
    public TimeSpan ClockGrace { get; init; } = TimeSpan.FromDays(1);

    /// <summary>
    /// Topics of which nothing is removed here, whatever their policy says; for an archive. A name
    /// without an owner also protects every owned topic that has it as its label.
    /// </summary>
    public IReadOnlyList<TopicRef> Protected { get; init; } = [];

    /// <summary>
    /// Peers that keep more history than this node needs. It does not fetch from them what other
    /// members have deleted, or what it has given up as lost, unless it protects the topic itself.
    /// The general limits spare what they have not received.
    /// </summary>
    public IReadOnlyList<Did> Archives { get; init; } = [];

    /// <summary>
    /// Whether the logs of a public topic can be deleted completely, except for the eight that were
    /// written last. This keeps a flood of new keys from filling the disk. It is off by default,
    /// because a node that joins later does not know what the deleted entries depended on.
    /// </summary>
    public bool DeleteIdleLogs { get; init; }

    /// <summary>
    /// Whether the oldest entries of a log are deleted once all their messages have expired. This
    /// never happens in a topic with topic actors, entities or latest values, which replay expired
    /// messages, or while the node doubts its clock.
    /// </summary>
    public bool DeleteExpired { get; init; }

    /// <summary>
    /// Whether the entries of an owned topic are kept until its owner or a successor has reported
    /// holding them, whatever their age and size. After a start, the node waits for a new report.
    /// Unless you set it, it is on with <see cref="GossipPreset.Site"/> and otherwise off.
    /// </summary>
    public bool KeepUnsent
    {
        get => ChosenKeepUnsent ?? false;
        init => ChosenKeepUnsent = value;
    }

    /// <summary>Null unless <see cref="KeepUnsent"/> was set.</summary>
    internal bool? ChosenKeepUnsent { get; private init; }

    /// <summary>
    /// Time between two searches for entries to remove; each reads one row per thousand entries.
    /// </summary>
    public TimeSpan SweepInterval { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Time for which events are held before a checkpoint contains them, and a checkpoint before
    /// they may be removed. Events of a node that was away for longer count after all others.
    /// </summary>
    public TimeSpan EntitySettle { get; init; } = TimeSpan.FromDays(7);

    /// <summary>
    /// Whether <see cref="Protected"/> lists a topic or its label. Elsewhere a label never means an
    /// owned topic, but here a wrong guess only keeps more entries.
    /// </summary>
    internal bool Protects(TopicName topic) =>
        Protected.Any(kept => kept.Name == topic || kept.Name.Value == topic.Label);

    /// <summary>Whether an id at two times, in Unix milliseconds, means one message.</summary>
    internal bool AreInOneIdWindow(long one, long other) =>
        Math.Abs(one - other) < MessageIdWindow.TotalMilliseconds;

    internal IEnumerable<string> Refusals() =>
        from limits in Topics
        let reason = limits.Refusal()
        where reason is not null
        select $"retention.topics: '{limits.Topic}': {reason}";

    internal const long BytesMost = 1L << 50;
}
