using Gossip.Actors.Protocol;

namespace Gossip.Actors.Packages;

/// <summary>Tells a package how its node stores messages, and within which limits.</summary>
internal static class NodeStore
{
    /// <summary>Whether the store is in memory, or on a disk that does not last.</summary>
    public static bool IsEphemeral(GossipNode node) =>
        node.StoreFeatures.IsInMemory || node.Options.EphemeralDisk;

    /// <inheritdoc cref="GossipNode.IsRestored"/>
    public static bool IsRestored(GossipNode node) =>
        node.Rollbacks.IsRestored || node.Rollbacks.IsRecovering;

    /// <inheritdoc cref="GossipNode.PayloadLimit"/>
    public static int PayloadLimit(GossipNode node) => node.Options.Sizes.PayloadBytesMax;

    /// <summary>The bytes that this node keeps of a public memory topic.</summary>
    public static long QuotaOf(GossipNode node, string topic) =>
        MemoryLimits.Of(node.ChooseLimits(new(topic)), null, node.Options.Retention).BytesMax;

    /// <inheritdoc cref="GossipNode.LatestMemoryLimit"/>
    public static long LatestMemoryLimit(GossipNode node) => node.Latest.MemoryLimit;

    /// <inheritdoc cref="GossipNode.LatestMemoryUsed"/>
    public static long LatestMemoryUsed(GossipNode node) => node.Latest.MemoryUsed;

    /// <inheritdoc cref="GossipNode.LatestDeletionsKeptFor"/>
    public static TimeSpan LatestDeletionsKeptFor(GossipNode node) =>
        node.Options.Retention.KeepDeletions;
}
