namespace Gossip.Actors.Node;

/// <summary>
/// The constructor arguments of the node's actors. Only <see cref="NodeSupervisor"/> receives all
/// of them; it passes each child those that the child uses.
/// </summary>
internal sealed record ActorParts
{
    public required NodeContext Node { get; init; }

    public required NodeJobs Jobs { get; init; }

    public required EffectRunner Effects { get; init; }

    public required NodeOutputs Outputs { get; init; }

    public required CarriedTopics Topics { get; init; }

    public required IEntryStore Store { get; init; }

    public required ISigner Signer { get; init; }

    public required ConnectionTable Connections { get; init; }

    public required PeerConnections Dialer { get; init; }

    public required KnownPeersFile KnownPeers { get; init; }

    public required IEntryQueries Queries { get; init; }

    public required DamagedEntries Damaged { get; init; }

    public required RollbackWatch Rollbacks { get; init; }

    public required ReplayCheck Replays { get; init; }

    public required IOfferedTopics Offers { get; init; }

    public IReadOnlyList<ITopicConsumer> Consumers { get; init; } = [];

    public IReadOnlyList<IFeatureMachine> FeatureMachines { get; init; } = [];
}
