using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Api.Packages;

/// <summary>Tells a package the state of a consumer group and of its workers.</summary>
internal static class GroupStates
{
    public static bool IsJoining(GroupWorkerStatus worker) => RoleOf(worker) == WorkerRole.Joining;

    public static bool IsLeaving(GroupWorkerStatus worker) => RoleOf(worker) == WorkerRole.Leaving;

    /// <summary>
    /// Returns a token that changes when a group is reset or its dead letters are retried. Resets
    /// on different nodes do not merge, so a token shows whether a reset is still in effect.
    /// </summary>
    /// <returns>A text without spaces that is equal on all nodes, or null without a group.
    /// </returns>
    public static string? GetResetToken(ConsumerGroups groups, string topic, string group) =>
        groups.ViewOf(topic, group) is { State: { Exists: true, Epoch: var epoch } }
            ? $"{epoch.Number:x}-{epoch.Id:x}"
            : null;

    private static WorkerRole? RoleOf(GroupWorkerStatus worker) =>
        EnumText<WorkerRole>.Parse(worker.State);
}
