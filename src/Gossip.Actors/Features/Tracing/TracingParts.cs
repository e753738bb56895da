namespace Gossip.Actors.Runtime;

/// <summary>The parts of a node that explain what became of an entry.</summary>
internal sealed class TracingParts
{
    public TracingParts(
        NodeFrame frame, EntryTracer tracer, PeerAdministration peers, TopicActors actors)
    {
        var (node, storage, outputs) = (frame.Node, frame.Storage, frame.Outputs);
        Inquiry = new(
            node, new EntrySearch(storage, frame.Topics, outputs.Status), tracer, frame.Topics,
            outputs.Status, frame.Calls, peers, actors, outputs.PeerProblems);
        Causality = new(storage, outputs.Status, node.Logger);
    }

    public EntryInquiry Inquiry { get; }

    public CausalityInquiry Causality { get; }
}
