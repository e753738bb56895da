using Gossip.Actors.Runtime;

namespace Gossip.Actors.Delayed;

/// <summary>What the runners of all topics share.</summary>
/// <param name="Node">Publishes the messages.</param>
/// <param name="Context">Has the clock.</param>
/// <param name="Facts">Knows the members.</param>
/// <param name="Rollbacks">Knows whether the store was restored.</param>
/// <param name="Permissions">Knows whose schedules count.</param>
internal sealed record ScheduleParts(
    GossipNode Node, NodeContext Context, NodeFacts Facts, RollbackWatch Rollbacks,
    SchedulePermissions Permissions)
{
    /// <summary>Keeps this node from publishing a message while it is being canceled.</summary>
    public MessageIdLocks Locks { get; } = new();
}
