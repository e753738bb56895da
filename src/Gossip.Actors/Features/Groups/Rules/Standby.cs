namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Decides whether a worker declines all buckets because another worker's node is in a better
/// condition. The workers in the best condition never stand by, so the work always continues.
/// </summary>
/// <remarks>
/// A worker that stands by reports the role <see cref="WorkerRole.Joining"/>, for which the
/// others assign no buckets. <see cref="GroupStatus.Declined"/> would not be enough: a fit worker
/// that has deleted messages would decline their buckets too, and the two would rank the same.
/// </remarks>
internal static class Standby
{
    public static bool IsRequired(
        WorkerSettings settings, TopicCondition condition, IEnumerable<GroupStatus> others) =>
        others.Any(other => other.Role == WorkerRole.Working
            && RankOf(other.Condition) > RankOf(condition)
            && CanReplace(settings, other));

    /// <summary>Pinned buckets go only to a worker of the same name.</summary>
    private static bool CanReplace(WorkerSettings settings, GroupStatus other) =>
        settings.Pinned.IsEmpty || other.WorkerName == settings.Name;

    /// <summary>The sooner a node can be expected to hold a new message, the higher.</summary>
    private static int RankOf(TopicCondition condition) => condition switch
    {
        TopicCondition.Current => 4,
        TopicCondition.Behind => 3,
        TopicCondition.CatchingUp => 2,
        TopicCondition.CannotStore => 1,
        _ => 0,
    };
}
