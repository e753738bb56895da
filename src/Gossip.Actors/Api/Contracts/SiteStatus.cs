namespace Gossip.Actors;

/// <summary>A site of a fleet, as one node of the hub sees it.</summary>
/// <param name="Name">The name under which the site was added.</param>
/// <param name="Topic">The full name of its topic.</param>
/// <param name="State">Whether it is connected to this node.</param>
/// <param name="Nodes">The DIDs of its nodes.</param>
public sealed record SiteStatus(
    string Name, string Topic, SiteState State, IReadOnlyList<string> Nodes)
{
    /// <summary>When one of its nodes was last connected; null if none ever was.</summary>
    public DateTimeOffset? LastConnected { get; init; }

    /// <summary>When its newest stored message arrived here; null if there is none.</summary>
    public DateTimeOffset? LastMessage { get; init; }

    /// <summary>
    /// The entries of its own topic and of the common topics that the site has not received yet;
    /// null while it is not connected.
    /// </summary>
    public long? Lag { get; init; }

    /// <summary>
    /// Those of its nodes whose key is in use by two running processes, as after a disk was cloned.
    /// </summary>
    public IReadOnlyList<string> SharedKeys { get; init; } = [];

    /// <summary>
    /// The messages in its topic that wait for the hub's slowest consumer; null without a consumer.
    /// </summary>
    public Backlog? Backlog { get; init; }
}

/// <summary>Whether a site is connected to a node of the hub.</summary>
public enum SiteState
{
    /// <summary>The site was added, and none of its nodes has connected yet.</summary>
    New,

    /// <summary>At least one of its nodes is connected.</summary>
    Connected,

    /// <summary>None of its nodes is connected, which is normal for a site.</summary>
    Offline,

    /// <summary>It is offline for longer than <see cref="GossipFleetOptions.OfflineWarning"/>.
    /// </summary>
    Overdue,

    /// <summary>All its nodes are revoked. The hub still has its messages.</summary>
    Removed,
}
