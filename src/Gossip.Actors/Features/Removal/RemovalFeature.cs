using Gossip.Actors.Features.Groups;
using Gossip.Actors.Features.Latest;
using Gossip.Actors.Features.TopicActors;
using Gossip.Actors.Features.Withdrawals;

namespace Gossip.Actors.Features.Removal;

/// <summary>The parts of a node that leave, purge and merge topics.</summary>
internal sealed class RemovalFeature
{
    public RemovalFeature(
        NodeFrame frame, TopicAdministration administration, Publisher publisher,
        TopicActorsFeature actors, GroupsFeature groups, PeerCopies copies, LatestTopics latest,
        NodeWithdrawals withdrawals)
    {
        var (node, storage, outputs) = (frame.Node, frame.Storage, frame.Outputs);
        OnDemand = new(actors);
        var checks = Checks = new(
            node, storage, outputs.Facts, outputs.Watermarks, groups, OnDemand, copies,
            frame.Roles.Of<ITopicConsumer>(), frame.Roles.Of<ISharedPurges>());
        Leaving = new(
            node, storage, outputs.Calls, outputs.Foreign, outputs.Holds, outputs.Watermarks,
            frame.Topics, frame.Router, frame.Machines, administration, groups, actors.Stored,
            OnDemand, checks, latest);
        Purge = new(node, storage, outputs.Facts, outputs.Purges, publisher, actors, checks);
        var forwarder = new MessageForwarder(node, storage, outputs.Watermarks, withdrawals.Host);
        var duplicates = new DuplicateTopics(
            node, storage, frame.Topics, outputs.Facts, administration, Leaving, latest, forwarder,
            frame.HubTopics);

        frame.Problems.AddSource(duplicates.FindProblems);
        frame.Lifecycle.OnStart(StartStage.Topics, duplicates.RenameStoredAsync);
        frame.Lifecycle.OnStart(StartStage.Topics, Leaving.BeginAsync);
        frame.StartJobAt(StartStage.Services, new(
            "left-topics", "The node cannot delete the topics that it has left",
            Leaving.DeleteLeftAsync));
        frame.StartJobAt(StartStage.Peers, duplicates.Job);
    }

    public OnDemandActors OnDemand { get; }

    public RemovalChecks Checks { get; }

    public TopicLeaving Leaving { get; }

    public TopicPurge Purge { get; }
}
