using Gossip.Actors.Runtime;

namespace Gossip.Actors.Delayed;

/// <summary>What the runners of all topics share.</summary>
/// <param name="Node">Publishes the messages.</param>
/// <param name="Context">Has the clock.</param>
/// <param name="Facts">Knows the peers that can hold copies.</param>
/// <param name="Gates">Knows whether a cancellation may have been missed.</param>
/// <param name="Permissions">Knows whose schedules count.</param>
internal sealed record ScheduleParts(
    GossipNode Node, NodeContext Context, NodeFacts Facts, ActionGates Gates,
    SchedulePermissions Permissions)
{
    /// <summary>Keeps this node from publishing a message while it is being canceled.</summary>
    public MessageIdLocks Locks { get; } = new();
}
