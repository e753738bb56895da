using Gossip.Actors.Api;

namespace Gossip.Actors;

/// <summary>Waiting until all work is done, for tests and short jobs.</summary>
public sealed partial class GossipNode
{
    internal IdleWait Idle => _features.Idle;

    /// <summary>
    /// Calls <see cref="WaitUntilIdleAsync(TimeSpan, CancellationToken)"/> with 30 seconds.
    /// </summary>
    /// <exception cref="TimeoutException">Its message names the work that is left.</exception>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task WaitUntilIdleAsync(CancellationToken cancellationToken = default) =>
        WaitUntilIdleAsync(IdleWait.DefaultTimeout, cancellationToken);

    /// <summary>
    /// Waits until the node has caught up, all due messages of its outboxes and schedules are
    /// published, and its topic actors and the consumer groups with workers have finished all
    /// messages. That includes the messages that their handlers publish meanwhile.
    /// </summary>
    /// <param name="timeout">The longest wait, or <see cref="Timeout.InfiniteTimeSpan"/>.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="TimeoutException">Its message names the work that is left.</exception>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task WaitUntilIdleAsync(
        TimeSpan timeout, CancellationToken cancellationToken = default) =>
        Idle.WaitAsync(timeout, cancellationToken);

    /// <summary>Whether an entry has reached the readers of this node.</summary>
    internal bool HasDelivered(TopicId topic, Dot entry) => Incoming.FrontiersOf(topic)
        .Delivered.Contains(LogKey.Of(entry.Log), new MessageSlot(entry.Seq, 0));
}
