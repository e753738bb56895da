using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Warns on a hub of sites that are offline for too long, and on a site that has not received its
/// topic.
/// </summary>
internal sealed partial class FleetWatch(NodeContext node, HubTopics hub, SiteRoster roster)
{
    /// <summary>A warning stays readable when hundreds of sites fail together.</summary>
    private const int NamesMax = 10;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>Why a consumer failed to start after it had waited for its topic.</summary>
    public string? StartFault { get; set; }

    /// <summary>What needs attention now; null if nothing does.</summary>
    public string? Warning => !IsEnrolled && node.Now.Elapsed >= node.Options.Times.CatchUpTimeout
        ? $"This site has not received its topic, so it cannot publish. {hub.EnrolmentAdvice}"
        : StartFault ?? Describe(FindOverdue());

    private bool IsEnrolled => node.Options.Preset != GossipPreset.Site || hub.Sites.Any();

    private bool WatchesSites => node.Options.Fleet.OfflineWarning > TimeSpan.Zero;

    /// <summary>Logs each problem once, until the node stops.</summary>
    public async Task RunAsync()
    {
        if (!IsEnrolled && await DelayAsync(node.Options.Times.CatchUpTimeout + Interval)
            .ConfigureAwait(false))
        {
            Log(Warning);
        }

        string[] reported = [];
        while (WatchesSites && await DelayAsync(Interval).ConfigureAwait(false))
        {
            var overdue = FindOverdue();
            Log(Describe([.. overdue.Except(reported)]));
            reported = overdue;
        }
    }

    [LoggerMessage(992, LogLevel.Warning, "{warning}")]
    private static partial void FleetNeedsAttention(ILogger logger, string warning);

    private static string? Describe(string[] overdue) => overdue.Length == 0
        ? null
        : "These sites have been offline for longer than fleet.offline-warning: "
            + string.Join(", ", overdue.Take(NamesMax))
            + (overdue.Length > NamesMax ? $" and {overdue.Length - NamesMax} more." : ".");

    private string[] FindOverdue() => WatchesSites
        ? [.. roster.List().Where(site => site.State == SiteState.Overdue).Select(s => s.Name)]
        : [];

    private void Log(string? warning)
    {
        if (warning is not null)
        {
            FleetNeedsAttention(node.Logger, warning);
        }
    }

    /// <summary>Returns false if the node has stopped meanwhile.</summary>
    private async Task<bool> DelayAsync(TimeSpan time)
    {
        await Task.Delay(time, node.Time, node.Stopping)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !node.Stopping.IsCancellationRequested;
    }
}
