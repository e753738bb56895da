using Gossip.Actors.Transport;

namespace Gossip.Actors.Runtime;

/// <summary>The parts of a node that describe its state to operators.</summary>
internal sealed class StatusParts
{
    public StatusParts(
        NodeFrame frame, IListener? listener, ITransport transport, Func<bool> isClusterMember,
        MessagingParts messaging, TopicConditions conditions, KeyRotationProcess rotation,
        DamagedEntries damaged, TopicActors actors, LatestTopics latest, TrustService trust,
        UnsentMessages unsent)
    {
        var (node, storage, topics) = (frame.Node, frame.Storage, frame.Topics);
        var (outputs, publisher) = (frame.Outputs, messaging.Publisher);
        Limits = new(
            node.Options, outputs.Events, outputs.Status, frame.Connections, frame.Dialer,
            publisher, frame.Router, topics, listener);
        Lanes = new(frame.Calls, node.Time);
        Readiness = new(
            storage, frame.Machines, frame.Files, damaged, rotation, frame.Jobs, conditions);
        Growth = new(node, storage, topics, latest);
        Topics = new(storage, outputs.Status, outputs.Watermarks, topics, conditions);
        Node = new(
            node, storage.Store, outputs.Foreign, outputs.PeerProblems, frame.Problems,
            outputs.Status, topics, Readiness, listener, isClusterMember, CountersOfParts, actors,
            unsent, frame.Lifecycle.Watch);

        frame.Problems.AddSource(new UnconfirmedPeers(node, topics, outputs.Status).FindProblems);
        if (node.Options.HasSeat)
        {
            frame.StartJobAt(StartStage.Peers, Growth.Job);
        }

        // The counters that parts keep themselves, and not in the read model.
        IEnumerable<KeyValuePair<string, long>> CountersOfParts() =>
        [
            new("facts-replaced", frame.Router.All.Sum(actor => actor.Queue.Replaced)),
            new("messages-dropped", frame.Dialer.Dropped),
            new("messages-expired", messaging.Incoming.Expiry.Passed),
            .. trust.Counters,
            .. Limits.Counters,
            .. transport.Counters,
        ];
    }

    public LimitReport Limits { get; }

    public LaneReports Lanes { get; }

    public NodeReadiness Readiness { get; }

    public UnlimitedGrowth Growth { get; }

    public TopicStatusReader Topics { get; }

    public NodeStatusReader Node { get; }
}
