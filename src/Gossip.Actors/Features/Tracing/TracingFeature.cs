using Gossip.Actors.Features.TopicActors;

namespace Gossip.Actors.Features.Tracing;

/// <summary>The parts of a node that explain what became of an entry.</summary>
internal sealed class TracingFeature
{
    public TracingFeature(
        NodeFrame frame, EntryTracer tracer, PeerAdministration peers, TopicActorsFeature actors)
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
