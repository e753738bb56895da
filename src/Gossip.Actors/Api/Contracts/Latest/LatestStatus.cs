namespace Gossip.Actors;

/// <summary>The size and the condition of a latest-value topic on this node.</summary>
/// <param name="Topic">Name of the topic.</param>
public sealed record LatestStatus(string Topic)
{
    /// <summary>The number of keys that have a value.</summary>
    public long Keys { get; init; }

    /// <summary>The number of deleted and expired keys that are still remembered.</summary>
    public long Deletions { get; init; }

    /// <summary>The size of the values and deletions, with their keys and headers.</summary>
    public long LiveBytes { get; init; }

    /// <summary>
    /// The estimated memory of the values and deletions, which counts towards
    /// <see cref="GossipLimitOptions.LatestMemoryMax"/>.
    /// </summary>
    public long MemoryBytes { get; init; }

    /// <summary>The size of the entries that no snapshot covers, including snapshots.</summary>
    public long UncoveredBytes { get; init; }

    /// <summary>The number of snapshots in use. Several can be written at the same time.</summary>
    public int Snapshots { get; init; }

    /// <summary>The number of snapshots that this node has written since its start.</summary>
    public long SnapshotsWritten { get; init; }

    /// <summary>The number of malformed writes and snapshots ignored since the start.</summary>
    public long Malformed { get; init; }

    /// <summary>Whether values may be missing or old, because this node lacks entries.</summary>
    public bool IsIncomplete { get; init; }

    /// <summary>Describes what needs attention, or is null. It degrades the node's health.
    /// </summary>
    public string? Problem { get; init; }
}
