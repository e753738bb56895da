using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Lifecycle;

/// <summary>
/// Warns of the settings that end handlers at a stop before the time that the application has
/// chosen for them. Thread-safe.
/// </summary>
internal sealed partial class HandlerTimeLimits
{
    private const string HostSetting = "HostOptions.ShutdownTimeout";

    private readonly List<Limit> _limits = [];
    private readonly ILogger _logger;
    private readonly TimeSpan? _chosen;

    /// <param name="node">The node.</param>
    /// <param name="plan">Its plan, which the application's actor system may have shortened.
    /// </param>
    /// <param name="hostTime">The shutdown timeout of the node's host, if it has one.</param>
    public HandlerTimeLimits(NodeContext node, StopPlan plan, TimeSpan? hostTime)
    {
        (_logger, _chosen) = (node.Logger, plan.HandlersMax);
        var own = node.Options.Times.StopPlanIn(hostTime);
        var followsHost = own.Extra > TimeSpan.Zero;
        if (_chosen is { } chosen)
        {
            Add(new("times.handler-stop-timeout", chosen, chosen, time => time));
        }

        if (!followsHost)
        {
            var granted = new StopPlan(own.Total).Handlers;
            Add(new("times.stop-timeout", own.Total, granted, StopPlan.TotalFor));
        }

        if (plan != own)
        {
            var granted = (plan with { HandlersMax = null }).Handlers;
            Add(new(AkkaShutdown.TimeoutSetting, plan.Longest, granted, StopPlan.TotalFor));
        }

        if (hostTime is { } host)
        {
            Add(followsHost
                ? new(HostSetting, host, own.Handlers, StopPlan.HostTimeFor)
                : new(HostSetting, host, host, time => time));
        }
    }

    /// <summary>Warns of the limits that shorten a timeout that the application has set.</summary>
    public void Report(string topic, string group, TimeSpan wanted)
    {
        var shorter = _limits.Where(limit => limit.Granted < wanted).ToArray();
        if (shorter.Length > 0 && wanted != StopPlan.Default && wanted != _chosen)
        {
            var granted = Show(shorter.Min(limit => limit.Granted));
            var remedy = string.Join(", and ", shorter.Select(limit => limit.RemedyFor(wanted)));
            LogShortened(_logger, group, topic, Show(wanted), granted, remedy);
        }
    }

    private static string Show(TimeSpan time) =>
        string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.###} s");

    [LoggerMessage(640, LogLevel.Warning,
        "Consumer group '{group}' of topic '{topic}' has a LeaveTimeout of {leaveTimeout}, but at "
        + "shutdown its handlers can count on only {granted}. To give them the whole time, raise "
        + "{remedy}.")]
    private static partial void LogShortened(
        ILogger logger, string group, string topic, string leaveTimeout, string granted,
        string remedy);

    [LoggerMessage(791, LogLevel.Warning,
        "times.handler-stop-timeout is {wanted}, but at shutdown handlers can count on only "
        + "{granted}. To give them the whole time, raise {remedy}.")]
    private static partial void LogTooShort(
        ILogger logger, string wanted, string granted, string remedy);

    private void Add(Limit limit)
    {
        _limits.Add(limit);
        if (_chosen is { } wanted && limit.Granted < wanted)
        {
            LogTooShort(_logger, Show(wanted), Show(limit.Granted), limit.RemedyFor(wanted));
        }
    }

    /// <param name="Setting">The name under which a user can change the limit.</param>
    /// <param name="Value">Its value.</param>
    /// <param name="Granted">The time that it leaves to handlers.</param>
    /// <param name="ValueFor">Returns the value that leaves them a certain time.</param>
    private sealed record Limit(
        string Setting, TimeSpan Value, TimeSpan Granted, Func<TimeSpan, TimeSpan> ValueFor)
    {
        public string RemedyFor(TimeSpan wanted) =>
            $"{Setting} from {Show(Value)} to {Show(ValueFor(wanted))}";
    }
}
