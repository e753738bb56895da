using System.Collections.Immutable;

namespace Gossip.Actors;

/// <summary>The limits by which this node deletes a topic's entries, and why they apply.</summary>
/// <remarks>
/// A reason is <c>default</c>, <c>policy</c>, <c>library</c>, <c>system topic</c>, or the key of a
/// setting. After <c>retention.topics</c>, a colon and the name or pattern follow.
/// </remarks>
public sealed record TopicLimitStatus
{
    internal const string DefaultReason = "default";

    /// <summary>The viewer of a database does not have the settings of its instances.</summary>
    internal const string UnknownReason = "unknown";

    /// <summary>The longest age of an entry; null if there is no limit.</summary>
    public TimeSpan? Keep { get; init; }

    /// <summary>Where <see cref="Keep"/> comes from.</summary>
    public string KeepReason { get; init; } = DefaultReason;

    /// <summary>The quota of the topic; null if there is no limit.</summary>
    public long? BytesMax { get; init; }

    /// <summary>Where <see cref="BytesMax"/> comes from.</summary>
    public string BytesMaxReason { get; init; } = DefaultReason;

    /// <summary>
    /// The connected peers whose limits for this topic are shorter. Their copies do not count for
    /// acknowledgements, a stop, a purge or unsent entries.
    /// </summary>
    public ImmutableArray<Did> ShorterPeers { get; init; } = [];

    /// <summary>The connected peers whose copies do not count, because they have no disk.</summary>
    internal ImmutableArray<Did> PeersWithoutDisk { get; init; } = [];
}
