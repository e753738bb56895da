namespace Gossip.Actors.Features.TopicActors;

/// <summary>The parts of the node that its topic actors use.</summary>
internal sealed record TopicActorParts(
    NodeContext Node,
    StoreAccess Storage,
    DeliveryWatermarks Watermarks,
    NodeFacts Facts,
    ReaderWatch ReaderWatch,
    ReplayHolds ReplayHolds,
    EventStreams Events,
    ITopicActorHost Host,
    MessageTypes Messages,
    StoredActorNames Stored,
    ActorPersistence Persistence);
