namespace Gossip.Actors.Runtime;

/// <summary>The parts of a node that leave and purge topics.</summary>
internal sealed class RemovalParts
{
    public RemovalParts(
        NodeContext node, StoreAccess storage, NodeOutputs outputs, CarriedTopics topics,
        SignalRouter router, SupervisedMachines machines, TopicAdministration administration,
        Publisher publisher, TopicActors actors, GroupParts groups, PeerCopies copies,
        LatestTopics latest)
    {
        OnDemand = new(actors);
        var checks = new RemovalChecks(
            node, storage, outputs.Facts, outputs.Watermarks, groups, OnDemand, copies);
        Leaving = new(
            node, storage, outputs.Calls, outputs.Foreign, outputs.Holds, outputs.Watermarks,
            topics, router, machines, administration, groups, actors.Stored, OnDemand, checks,
            latest);
        Purge = new(node, storage, outputs.Facts, outputs.Purges, publisher, actors, checks);
    }

    public OnDemandActors OnDemand { get; }

    public TopicLeaving Leaving { get; }

    public TopicPurge Purge { get; }
}
