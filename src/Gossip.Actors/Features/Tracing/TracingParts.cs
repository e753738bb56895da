namespace Gossip.Actors.Runtime;

/// <summary>The parts of a node that explain what became of an entry.</summary>
internal sealed class TracingParts
{
    public TracingParts(NodeFrame frame, PeerAdministration peers, TopicActors actors)
    {
        var (node, storage, outputs) = (frame.Node, frame.Storage, frame.Outputs);
        Tracer = new(
            node, storage, outputs.Faults, outputs.History, outputs.Purges, frame.Calls,
            frame.Router, frame.Effects.Reports, frame.Connections);
        Inquiry = new(
            node, new EntrySearch(storage, frame.Topics, outputs.Status), Tracer, frame.Topics,
            outputs.Status, frame.Calls, peers, actors, outputs.PeerProblems);
        Causality = new(storage, outputs.Status, node.Logger);
    }

    public EntryTracer Tracer { get; }

    public EntryInquiry Inquiry { get; }

    public CausalityInquiry Causality { get; }
}
