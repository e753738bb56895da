namespace Gossip.Actors.Node.Roles;

/// <summary>
/// The role of a feature that computes something from the entries of topics. The core asks it
/// before it deletes or skips entries, and before it takes a step that cannot be undone.
/// </summary>
internal interface ITopicConsumer
{
    /// <summary>The actors that must have replayed a topic before it counts as current.</summary>
    IEnumerable<TopicActorStatus> Actors => [];

    /// <summary>Whether it reads a topic from its beginning, or is about to.</summary>
    bool Replays(TopicName topic) => false;

    /// <inheritdoc cref="Signal.StorageMeasured.ActorPosition"/>
    long? LowestPositionIn(TopicId topic) => null;

    /// <inheritdoc cref="TopicFacts.Handled"/>
    IEnumerable<MessageFrontier> ListHandled(TopicId topic) => [];

    /// <summary>Whether a fork has withdrawn writes of a topic whose copies have not arrived.
    /// </summary>
    bool AwaitsCopies(TopicId topic) => false;

    /// <summary>Names what keeps the node from leaving a topic.</summary>
    IEnumerable<string> DescribeUses(TopicName topic) => [];

    /// <summary>Saves what it could not compute again once retention has deleted entries.</summary>
    Task SaveAsync(TopicId topic) => Task.CompletedTask;
}
