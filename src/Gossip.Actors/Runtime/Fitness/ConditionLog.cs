using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Runtime;

/// <summary>Logs a condition of topics once when it begins, and once when it ends.</summary>
internal sealed partial class ConditionLog(NodeContext node)
{
    public void ReportChanges(IEnumerable<TrackedTopic> topics, bool hasMember)
    {
        foreach (var same in topics.Where(IsNews).GroupBy(tracked => tracked.Report.Cause))
        {
            var text = same.Key == FitnessCause.None
                ? DescribeEnd([.. same], hasMember)
                : ConditionText.Describe(same, node.Self.Did).Single();
            if (NeedsAttention(same.Key))
            {
                LogProblem(node.Logger, text);
            }
            else
            {
                LogProgress(node.Logger, text);
            }

            same.ToList().ForEach(tracked => tracked.LoggedCause = same.Key);
        }
    }

    private static string DescribeEnd(TrackedTopic[] ended, bool hasMember)
    {
        var topics = ConditionText.List(ended.Select(tracked => tracked.Topic.Name));
        return hasMember ? $"This node has caught up on {topics}."
            : ended.All(tracked => tracked.LoggedCause == FitnessCause.Searching)
                ? "No cluster member connected within times.catch-up-timeout, so this node "
                    + $"continues as the first one with {topics}."
                : $"This node no longer waits for messages of {topics}.";
    }

    /// <summary>The failure of a store is logged where it happens.</summary>
    private static bool IsNews(TrackedTopic tracked) => tracked.Report.Cause switch
    {
        var same when same == tracked.LoggedCause => false,
        FitnessCause.None or FitnessCause.Receiving => true,
        FitnessCause.Searching =>
            tracked is { HoldsReadiness: true, LoggedCause: FitnessCause.None },
        var other => NeedsAttention(other) && tracked.Report.IsProblem,
    };

    private static bool NeedsAttention(FitnessCause cause) => cause
        is FitnessCause.NoPolicy or FitnessCause.NotInvited or FitnessCause.NoAnswer
        or FitnessCause.Interrupted or FitnessCause.Lagging or FitnessCause.Blocked
        or FitnessCause.GapRemains;

    [LoggerMessage(700, LogLevel.Information, "{condition}")]
    private static partial void LogProgress(ILogger logger, string condition);

    [LoggerMessage(701, LogLevel.Warning, "{condition}")]
    private static partial void LogProblem(ILogger logger, string condition);
}
