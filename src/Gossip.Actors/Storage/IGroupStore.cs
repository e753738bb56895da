using System.Collections.Immutable;

namespace Gossip.Actors.Storage;

/// <summary>A store that keeps the encoded state of each consumer group.</summary>
internal interface IGroupStore
{
    Task<ImmutableArray<(GroupId Group, byte[] State)>> ReadGroupsAsync(CancellationToken stop);

    /// <summary>Replaces the state of a group. It is durable when the task completes.</summary>
    Task WriteGroupAsync(GroupId group, byte[] state, CancellationToken stop);

    /// <summary>Removes the state of a group, if there is one.</summary>
    Task RemoveGroupAsync(GroupId group, CancellationToken stop);

    /// <summary>
    /// Removes the state that an operator has stored without a node, if there is one and it is
    /// outdated. Only a shared store has such states.
    /// </summary>
    Task RemoveDecisionAsync(GroupId group, Predicate<byte[]> isOutdated, CancellationToken stop) =>
        Task.CompletedTask;
}
