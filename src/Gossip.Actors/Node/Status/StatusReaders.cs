namespace Gossip.Actors.Node.Status;

/// <summary>The parts of a node that describe its state to operators.</summary>
internal sealed class StatusReaders
{
    public StatusReaders(
        NodeFrame frame, IListener? listener, ITransport transport, Func<bool> isClusterMember,
        MessagePipelines messaging, TopicConditions conditions, KeyRotationProcess rotation,
        DamagedEntries damaged)
    {
        var (node, storage, topics) = (frame.Node, frame.Storage, frame.Topics);
        var (outputs, publisher) = (frame.Outputs, messaging.Publisher);
        var features = frame.Roles.Of<IStatusSource>();
        Limits = new(
            node.Options, outputs.Events, outputs.Status, frame.Connections, frame.Dialer,
            publisher, frame.Router, topics, listener);
        Lanes = new(frame.Calls, node.Time);
        Readiness = new(
            storage, frame.Machines, frame.Files, damaged, rotation, frame.Jobs, conditions);
        Topics = new(storage, outputs.Status, outputs.Watermarks, topics, conditions);
        Node = new(
            node, storage.Store, outputs.Foreign, outputs.PeerProblems, frame.Problems,
            outputs.Status, topics, Readiness, listener, isClusterMember, CountersOfParts,
            features, frame.Lifecycle.Watch);

        frame.Problems.AddSource(new UnconfirmedPeers(node, topics, outputs.Status).FindProblems);

        // The counters that parts keep themselves, and not in the read model.
        IEnumerable<KeyValuePair<string, long>> CountersOfParts() =>
        [
            new("facts-replaced", frame.Router.All.Sum(actor => actor.Queue.Replaced)),
            new("messages-dropped", frame.Dialer.Dropped),
            new("messages-expired", messaging.Incoming.Expiry.Passed),
            .. features.SelectMany(feature => feature.Counters),
            .. Limits.Counters,
            .. transport.Counters,
        ];
    }

    public LimitReport Limits { get; }

    public LaneReports Lanes { get; }

    public NodeReadiness Readiness { get; }

    public TopicStatusReader Topics { get; }

    public NodeStatusReader Node { get; }
}
