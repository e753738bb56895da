using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Topics.Fitness;

/// <summary>
/// Logs a catch-up that takes a while, and then its end. Conditions that need attention are logged
/// as problems.
/// </summary>
internal sealed partial class ConditionLog(NodeContext node)
{
    /// <summary>Nobody waits long enough for a shorter catch-up to look for its cause.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(3);

    public void ReportChanges(IEnumerable<TrackedTopic> topics, bool hasMember)
    {
        var now = node.Now.Elapsed;
        var news = new List<TrackedTopic>();
        foreach (var tracked in topics.Where(tracked => !tracked.Topic.Name.IsInternal))
        {
            var isCurrent = tracked.Report.Cause == FitnessCause.None;
            tracked.WaitingSince = isCurrent ? null : tracked.WaitingSince ?? now;
            if (IsNews(tracked))
            {
                news.Add(tracked);
            }
        }

        var due = news.GroupBy(tracked => tracked.Report.Cause).Where(same =>
            same.Key == FitnessCause.None || same.Any(one => now - one.WaitingSince >= QuietTime));
        foreach (var same in due)
        {
            var text = same.Key == FitnessCause.None
                ? DescribeEnd([.. same], hasMember)
                : ConditionText.Describe(same, node.Self.Did).Single();
            var level = same.Key == FitnessCause.KeptOut ? LogLevel.Warning : LogLevel.Information;
            LogProgress(node.Logger, level, text);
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

    private static bool IsNews(TrackedTopic tracked) => tracked.Report.Cause switch
    {
        var same when same == tracked.LoggedCause => false,
        FitnessCause.None => true,
        FitnessCause.Receiving or FitnessCause.KeptOut => !tracked.NeedsAttention,
        FitnessCause.Searching =>
            tracked is { HoldsReadiness: true, LoggedCause: FitnessCause.None },
        _ => false,
    };

    [LoggerMessage(EventId = 700, Message = "{condition}")]
    private static partial void LogProgress(ILogger logger, LogLevel level, string condition);
}
