using Gossip.Actors.Api;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Features.Backlogs;
using Gossip.Actors.Features.Delayed;
using Gossip.Actors.Features.Entities.Running;
using Gossip.Actors.Features.Erasures;
using Gossip.Actors.Features.Finding;
using Gossip.Actors.Features.Fleets;
using Gossip.Actors.Features.Groups;
using Gossip.Actors.Features.Growth;
using Gossip.Actors.Features.Holders;
using Gossip.Actors.Features.Latest;
using Gossip.Actors.Features.MemberTopics;
using Gossip.Actors.Features.Metrics;
using Gossip.Actors.Features.Removal;
using Gossip.Actors.Features.Requests;
using Gossip.Actors.Features.SharedDatabase.Seats;
using Gossip.Actors.Features.TopicActors;
using Gossip.Actors.Features.Tracing;
using Gossip.Actors.Features.Trust;
using Gossip.Actors.Features.Withdrawals;

namespace Gossip.Actors.Features;

/// <summary>
/// The list of a node's features. Each is built on the core and on the features above it in this
/// list, and registers its roles, steps, jobs and problems with the frame.
/// </summary>
internal sealed class NodeFeatures
{
    public NodeFeatures(GossipNode node, NodeCore core)
    {
        var (frame, messaging, conditions) = (core.Frame, core.Messaging, core.Conditions);
        var (topics, publisher) = (core.Administration.Topics, messaging.Publisher);
        var (setup, signer, peers) = (core.Setup, core.Setup.Resources.Signer, core.Peers);

        var others = OtherSeats.Add(frame, setup.Seat?.Lease, conditions);
        TopicActors = TopicActorsFeature.Add(frame, messaging, topics, conditions);
        Latest = LatestTopics.Add(frame, conditions, core.Gates, publisher, TopicActors.AreIn);
        MemberTopicsFeature.Add(frame, topics, Latest);
        Withdrawals = NodeWithdrawals.Add(frame, messaging, Latest);
        Trust = TrustService.Add(frame, publisher, topics, setup.Parts.Trust);
        Tracing = new(frame, core.Tracer, peers, TopicActors);
        Groups = new(
            node, frame, messaging, topics, conditions, core.ExpectedPeers, core.Copies, signer,
            others?.CatchUp);
        Backlogs = new(frame.Storage, frame.Watermarks, frame.Facts, frame.Node.Time);
        Fleet = new(frame, core.Administration, Latest, Backlogs);
        Removal = new(
            frame, topics, publisher, TopicActors, Groups, core.Copies, Latest, Withdrawals);
        Seats = SeatUpkeep.Add(
            frame, others, setup.Seat?.Transport, peers, topics, Removal, TopicActors, Latest,
            Groups.Directory);
        Viewer = DatabaseViewer.Add(frame, publisher, topics, Removal.Leaving, Groups, signer);
        HoldersFeature.Add(frame, Groups, TopicActors, Fleet.Roster, others);
        Growth = UnlimitedGrowth.Add(frame, Latest);

        // These are built on the public API.
        ConsumerGroups = new(node, frame.Node, frame.Topics, Groups);
        Delayed = new(node, frame, core.Gates, topics, messaging);
        Finder = MessageFinder.Add(frame, Groups, Delayed);
        Erasing = new(frame, publisher, TopicActors, Latest, Delayed, Finder.Keys, Seats);
        Requests = new(node, frame, Fleet.Roster, topics, publisher);
        Entities = new(node, frame);
        Mqtt = new(node);
        Idle = new(node, frame.Watermarks, frame.Calls, setup.Parts.ConsumerStarts);
        Metrics = new(node, frame, core.Status.Node, Requests.Counters);
    }

    public TopicActorsFeature TopicActors { get; }

    public LatestTopics Latest { get; }

    public NodeWithdrawals Withdrawals { get; }

    public TrustService Trust { get; }

    public TracingFeature Tracing { get; }

    /// <summary>Null unless the node only shows a shared database.</summary>
    public DatabaseViewer? Viewer { get; }

    public GroupsFeature Groups { get; }

    public BacklogCounter Backlogs { get; }

    public FleetsFeature Fleet { get; }

    public RemovalFeature Removal { get; }

    /// <summary>Null unless the node runs in a seat of a shared database.</summary>
    public SeatUpkeep? Seats { get; }

    public UnlimitedGrowth Growth { get; }

    public ConsumerGroups ConsumerGroups { get; }

    public DelayedMessages Delayed { get; }

    public MessageFinder Finder { get; }

    public ErasuresFeature Erasing { get; }

    public RequestService Requests { get; }

    public EntitiesFeature Entities { get; }

    public MqttHooks Mqtt { get; }

    public IdleWait Idle { get; }

    public MetricsFeature Metrics { get; }
}
