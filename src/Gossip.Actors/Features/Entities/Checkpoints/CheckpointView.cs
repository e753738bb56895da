using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.History;

namespace Gossip.Actors.Features.Entities.Checkpoints;

/// <summary>What a node knows of a topic at one moment, as far as checkpoints need it.</summary>
internal sealed class CheckpointView(
    TopicId topic, PolicyView? policy, StatusView.Delivery? delivery, StatusView.Topic? held)
{
    public TopicId Topic => topic;

    public CheckpointStanding Standing { get; } = new(topic, policy, delivery);

    /// <summary>The last delivered slot of each log.</summary>
    public VectorClock Delivered => delivery?.Clock ?? VectorClock.Zero;

    /// <summary>The last slot that this node lacks at the beginning of each log.</summary>
    public IEnumerable<SeenLog> Removed =>
        from row in held?.Table.Values ?? []
        where row.Holdings.Floor > 1
        select new SeenLog(EventId.LogOf(row.Log), row.Holdings.Floor - 1);
}
