using System.Collections.Immutable;

namespace Gossip.Actors;

/// <summary>
/// State of a node. <paramref name="NotReady"/> lists why it is not ready; empty when it is.
/// <paramref name="Twins"/> are other processes with this node's key, usually by mistake.
/// <paramref name="Counters"/> hold all refusals and other counts by name.
/// </summary>
public sealed record NodeStatus(
    Did Did,
    string Network,
    string? Address,
    string Store,
    long UptimeMilliseconds,
    int PeersConnected,
    ImmutableArray<string> NotReady,
    ImmutableArray<PartitionView> Partitions,
    ImmutableArray<DuplicateIdentityView> Twins,
    ImmutableSortedDictionary<string, long> Counters,
    ImmutableArray<string> RecentRefusals)
{
    /// <summary>The node's <see cref="GossipOptions.NodeName"/>; null: none.</summary>
    public string? Name { get; init; }

    /// <summary>Name of the region that the node is in; null: none.</summary>
    public string? Region { get; init; }

    /// <summary>
    /// All that needs attention, ordered by code, topic and subject. A node that is ready is
    /// degraded while there is anything.
    /// </summary>
    public ImmutableArray<NodeProblem> Problems { get; init; } = [];

    /// <summary>
    /// What an operator should know although it can be intended, such as a paused consumer group.
    /// A notice does not degrade the node. Its time is that of the first status that had it.
    /// </summary>
    public ImmutableArray<NodeProblem> Notices { get; init; } = [];

    /// <summary>
    /// Describes connected peers that wait to be confirmed as members of a topic, and those that
    /// need an upgrade because they compute other rights.
    /// </summary>
    public ImmutableArray<string> AccessWarnings { get; init; } = [];

    /// <summary>
    /// Describes up to ten nodes that answer but cannot replicate with this one, for example
    /// because of another network name or member secret. Newest first.
    /// </summary>
    public ImmutableArray<string> PeerWarnings { get; init; } = [];

    /// <summary>
    /// The topic actors and entity classes, as <c>topic/name</c>, that stored data in the last run
    /// and were not started in this one. See <c>GossipNode.ReportAbsentActors</c>.
    /// </summary>
    public ImmutableArray<string> AbsentActors { get; init; } = [];

    /// <summary>How long each stage of the node's start has taken, in order.</summary>
    public ImmutableArray<StageDuration> StartStages { get; init; } = [];

    /// <summary>
    /// On a site, the messages of its topic that its hub has not reported holding, as of about a
    /// second ago; null on other nodes.
    /// </summary>
    public Backlog? Unsent { get; init; }

    /// <summary>Why retention by age is suspended; null when it is not.</summary>
    public string? ForgettingSuspended { get; init; }

    /// <summary>
    /// Status of this node in the Akka cluster: joining, weakly-up, up, leaving, exiting or down;
    /// none while it is not a member; off if it joins no cluster.
    /// </summary>
    public string Cluster { get; init; } = "off";

    /// <summary>
    /// Why peers cannot connect at present, although the node should listen; null when they can.
    /// </summary>
    public string? NotListening { get; init; }
}
