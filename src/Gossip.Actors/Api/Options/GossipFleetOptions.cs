namespace Gossip.Actors;

/// <summary>How a hub sets up and watches its sites.</summary>
public sealed record GossipFleetOptions
{
    /// <summary>
    /// The hub's second node, which becomes a writer and the successor of the topics of every site
    /// that is added. Null if the hub has one node.
    /// </summary>
    public Did? SecondHub { get; init; }

    /// <summary>
    /// Whether sites are invited to read <c>fleet@hub</c>. The policy of that topic shows each site
    /// the DIDs of all others, so turn this off if they are secret.
    /// </summary>
    public bool CommonTopic { get; init; } = true;

    /// <summary>
    /// Whether each site that is added also gets the memory topic <c>memory:site/NAME@hub</c>,
    /// which it shares with the hub and knows as <c>memory:site@hub</c>.
    /// </summary>
    public bool SiteMemoryTopics { get; init; }

    /// <summary>
    /// How long a site may be offline before the hub warns and reports itself as degraded. Zero
    /// means that it never does.
    /// </summary>
    public TimeSpan OfflineWarning { get; init; }
}
