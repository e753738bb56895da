namespace Gossip.Actors.Protocol.Fitness;

/// <summary>How far a topic is with its first catch-up with a shared store in this run.</summary>
internal enum SiblingStage
{
    /// <summary>The store is not shared, or this topic is not.</summary>
    NotUsed,
    Asking,
    Done,
}
