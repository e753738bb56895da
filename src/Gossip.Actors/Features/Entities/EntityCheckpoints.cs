using System.Collections.Immutable;

namespace Gossip.Actors.Entities;

/// <summary>Lists and repairs the checkpoints of a topic. The entity classes need not run.
/// </summary>
public static class EntityCheckpoints
{
    /// <summary>
    /// Returns the newest checkpoint of each entity class, and the checkpoints that wait for the
    /// owner to accept them. A public topic has none.
    /// </summary>
    /// <exception cref="GossipException">topic-unknown, store-…, stopped.</exception>
    public static Task<ImmutableArray<CheckpointStatus>> CheckpointsAsync(
        this GossipNode node, TopicName topic, CancellationToken stop = default)
    {
        ArgumentNullException.ThrowIfNull(node);
        return node.Checkpoints.StatusAsync(topic, stop);
    }

    /// <summary>
    /// Accepts checkpoints that a fork or a revocation has cut off, so that they count on every
    /// node. Call it on the owner or the checkpointer. A checkpoint can set any state, so accept
    /// it only if you trust the node that it comes from.
    /// </summary>
    /// <param name="node">The owner or the checkpointer.</param>
    /// <param name="topic">A topic with an owner.</param>
    /// <param name="from">
    /// The node that wrote or offered the checkpoints. It can be null if each class has only one.
    /// </param>
    /// <param name="stop">Cancels the call. An interrupted call can be repeated.</param>
    /// <returns>The checkpoints that were accepted; empty if none was waiting.</returns>
    /// <exception cref="GossipException">
    /// entity-checkpoint, policy-refused, topic-public, topic-unknown, store-…, stopped.
    /// </exception>
    public static Task<ImmutableArray<CheckpointStatus>> AcceptCheckpointsAsync(
        this GossipNode node, TopicName topic, Did? from, CancellationToken stop = default)
    {
        ArgumentNullException.ThrowIfNull(node);
        return node.Checkpoints.AcceptAsync(topic, from, stop).AbandonOn(stop);
    }

    /// <summary>
    /// Lets a class go on without the old entries that this node lacks and that its checkpoint does
    /// not contain. It is the last resort: events in those entries then count on no node, even
    /// where they are still stored. The states of the checkpoint are kept.
    /// </summary>
    /// <param name="node">The owner or the checkpointer.</param>
    /// <param name="topic">A topic with an owner.</param>
    /// <param name="type">The name of the entity class.</param>
    /// <param name="stop">Cancels the call.</param>
    /// <exception cref="GossipException">
    /// actor-name, and as <see cref="AcceptCheckpointsAsync"/>.
    /// </exception>
    public static Task<CheckpointStatus> SkipMissingEventsAsync(
        this GossipNode node, TopicName topic, string type, CancellationToken stop = default)
    {
        ArgumentNullException.ThrowIfNull(node);
        ArgumentNullException.ThrowIfNull(type);
        return node.Checkpoints.SkipMissingAsync(topic, type, stop).AbandonOn(stop);
    }
}
