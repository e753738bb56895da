using Gossip.Actors.Features.Backlogs;
using Gossip.Actors.Features.Latest;

namespace Gossip.Actors.Features.Fleets;

/// <summary>The parts of a node that serve a hub or one of its sites.</summary>
internal sealed class FleetsFeature : IStatusSource, IPeerRelations
{
    public FleetsFeature(
        NodeFrame frame, NodeAdministration administration, LatestTopics latest,
        BacklogCounter backlogs)
    {
        var (node, topics, hub, facts) = (frame.Node, frame.Topics, frame.HubTopics, frame.Facts);
        var sharedKeys = new SharedKeys(node, facts, topics);
        Roster = new(node, hub, frame.Outputs.PeerHistory, frame.Connections);
        Enrolment = new(node, hub, Roster, administration.Topics, administration.Forgotten);
        ValueSets = new(node, topics, hub, Roster, Enrolment, latest);
        Figures = new(hub, Roster, topics, facts, frame.Storage, sharedKeys);
        Unsent = new(
            node, frame.Storage, topics, hub, Roster, frame.Watermarks, frame.Calls,
            (topic, sent, stop) => backlogs.MeasureAsync(topic, "hub", new(sent, 0), stop));
        Evidence = node.Options.AdmitsGuests
            ? new RefusalEvidence(node, topics, frame.Router, administration.Topics)
            : null;
        frame.Roles.Add<IPeerRelations>(this);

        var problems =
            new FleetProblems(node, topics, hub, Roster, facts, frame.Outputs.PeerProblems);
        frame.Roles.Add<IStatusSource>(this);
        frame.Problems.AddSource(problems.FindProblems);
        frame.Problems.AddSource(sharedKeys.FindProblems);
        frame.Lifecycle.OnStart(StartStage.Peers, () => ValueSets.Start(frame.Jobs));
        if (node.Options.IsSite)
        {
            frame.StartJobAt(StartStage.Peers, Unsent.Job);
        }
    }

    public SiteRoster Roster { get; }

    public SiteEnrolment Enrolment { get; }

    public SiteValueSets ValueSets { get; }

    public SiteFigures Figures { get; }

    public UnsentMessages Unsent { get; }

    public IRefusalEvidence? Evidence { get; }

    public string? Describe(Did peer) => Roster.DescribeRole(peer);

    public NodeStatus AddTo(NodeStatus status) => status with { Unsent = Unsent.Current };
}
