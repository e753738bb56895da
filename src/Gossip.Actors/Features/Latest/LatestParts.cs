namespace Gossip.Actors.Features.Latest;

/// <summary>The services of a node that its latest-value topics use.</summary>
internal sealed record LatestParts(
    NodeContext Node, NodeJobs Jobs, StoreAccess Storage, CarriedTopics Topics, NodeFacts Facts,
    DeliveryWatermarks Watermarks, LatestHolds Holds, TopicConditions Conditions,
    ActionGates Gates, Publisher Publisher, SignalRouter Router)
{
    public LatestMemory Memory { get; } = new(Node.Options);
}
