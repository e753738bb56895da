namespace Gossip.Actors.Api.Packages;

/// <summary>Tells a package how its node stores messages, and within which limits.</summary>
internal static class NodeStore
{
    /// <summary>Refuses a node that has no store, unless it is in memory on purpose.</summary>
    /// <param name="node">The package's node.</param>
    /// <param name="feature">What needs the store, as the subject of a sentence.</param>
    /// <exception cref="GossipException">no-store.</exception>
    public static void Require(GossipNode node, string feature) =>
        node.Options.RequireStore(feature, topic: null);

    /// <summary>Whether the store is on a disk that does not last.</summary>
    public static bool HasEphemeralDisk(GossipNode node) => node.Options.EphemeralDisk;

    /// <summary>Whether the store is in memory, or on a disk that does not last.</summary>
    public static bool IsEphemeral(GossipNode node) =>
        node.StoreFeatures.IsInMemory || node.Options.EphemeralDisk;

    /// <summary>
    /// Whether the node knows that its store was restored from an older copy. Until it has met a
    /// peer, its data can then be much older than after a restart.
    /// </summary>
    public static bool IsRestored(GossipNode node) =>
        node.Rollbacks.IsRestored || node.Rollbacks.IsRecovering;

    /// <summary>
    /// The most bytes of a message that the node publishes, as the setting
    /// <see cref="GossipLimitOptions.PayloadBytesMax"/> gives them.
    /// </summary>
    public static int PayloadLimit(GossipNode node) => node.Options.Sizes.PayloadBytesMax;

    /// <summary>Returns the id of a topic, or null if the node has not joined it.</summary>
    public static TopicId? FindTopic(GossipNode node, string topic) => node.Find(new(topic))?.Id;

    /// <inheritdoc cref="GossipNode.FindAsync"/>
    public static Task<Entry?> FindEntryAsync(
        GossipNode node, EntryId id, CancellationToken stop) => node.FindAsync(id, stop);

    /// <summary>The messages of an entry by their indexes, with null for an erased one.</summary>
    public static Payload?[] ListMessages(Entry entry) =>
        [.. entry.PayloadsInPlace.Select(payload => payload.IsErased ? null : payload)];

    public static Task<long> CountEntriesAsync(
        GossipNode node, string topic, CancellationToken stop) =>
        node.CountAsync(new(topic), 0, stop);

    /// <summary>The bytes that this node keeps of a public memory topic.</summary>
    public static long QuotaOf(GossipNode node, string topic) =>
        MemoryLimits.Of(node.ChooseLimits(new(topic)), null, node.Options.Retention).BytesMax;

    /// <summary>
    /// The bytes of memory that all latest values may take, as the setting
    /// <see cref="GossipLimitOptions.LatestMemoryMax"/> or its default gives them.
    /// </summary>
    public static long LatestMemoryLimit(GossipNode node) => node.Latest.MemoryLimit;

    /// <summary>The part of <see cref="LatestMemoryLimit"/> that is in use.</summary>
    public static long LatestMemoryUsed(GossipNode node) => node.Latest.MemoryUsed;

    /// <summary>
    /// How long a deleted or expired key still takes up memory, as the setting
    /// <see cref="GossipRetentionOptions.KeepDeletions"/> gives it.
    /// </summary>
    public static TimeSpan LatestDeletionsKeptFor(GossipNode node) =>
        node.Options.Retention.KeepDeletions;
}
