using System.Collections.Immutable;

namespace Gossip.Actors.Storage;

/// <summary>
/// A store from which topics can be removed. Of a topic that was left it keeps only what makes a
/// later join safe:
/// <list type="bullet">
/// <item>the policy and the ends of logs, so that an outdated peer cannot widen any right;</item>
/// <item>the erasures, so that an outdated peer cannot bring erased messages back;</item>
/// <item>a gap over all positions that were used, so that a reader's old position is refused.
/// </item>
/// </list>
/// It forgets the node's own incarnation, so that no slot is written twice.
/// </summary>
internal interface ITopicRemovalStore
{
    /// <summary>
    /// Records durably that a topic is left. Its state machine must have stopped. If the topic is
    /// joined again before <see cref="DeleteLeftAsync"/> has ended, the join deletes the rest.
    /// </summary>
    Task LeaveAsync(TopicRef topic, CancellationToken stop);

    /// <summary>
    /// Gives topics new names, one after the other in one transaction. Their state machines must
    /// have stopped.
    /// </summary>
    Task RenameAsync(IReadOnlyList<TopicRef> topics, CancellationToken stop);

    /// <summary>The topics that were left and not joined again.</summary>
    Task<ImmutableArray<TopicRef>> LeftAsync(CancellationToken stop);

    /// <summary>Deletes the data of all topics that were left, also before a crash.</summary>
    Task DeleteLeftAsync(CancellationToken stop);
}
