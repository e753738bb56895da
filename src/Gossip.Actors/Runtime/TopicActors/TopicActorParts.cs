namespace Gossip.Actors.Runtime;

/// <summary>The parts of the node that its topic actors use.</summary>
internal sealed record TopicActorParts(
    NodeContext Node,
    StoreAccess Storage,
    NodeOutputs Outputs,
    ITopicActorHost Host,
    MessageTypes Messages,
    StoredActorNames Stored,
    ActorPersistence Persistence);
