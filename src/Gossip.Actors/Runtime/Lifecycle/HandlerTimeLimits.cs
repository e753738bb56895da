using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Warns of the settings that end handlers at a stop before the time that the application has
/// chosen for them. Thread-safe.
/// </summary>
internal sealed partial class HandlerTimeLimits
{
    private readonly ConcurrentQueue<Limit> _limits = new();
    private readonly ILogger _logger;
    private readonly TimeSpan? _chosen;

    /// <param name="node">The node.</param>
    /// <param name="plan">Its plan, which the application's actor system may have shortened.
    /// </param>
    public HandlerTimeLimits(NodeContext node, StopPlan plan)
    {
        (_logger, _chosen) = (node.Logger, plan.HandlersMax);
        var total = node.Options.Times.StopTimeout;
        if (_chosen is { } chosen)
        {
            Add(new("times.handler-stop-timeout", chosen, IsTotal: false));
        }

        Add(new("times.stop-timeout", total, IsTotal: true));
        if (plan.Total < total)
        {
            Add(new(AkkaShutdown.TimeoutSetting, plan.Total, IsTotal: true));
        }
    }

    public void AddHost(string setting, TimeSpan value) => Add(new(setting, value, IsTotal: false));

    /// <summary>
    /// Warns of the limits that shorten a timeout that the application has chosen. With the
    /// defaults, one always does, so only a handler that is canceled is logged.
    /// </summary>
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
        _limits.Enqueue(limit);
        if (_chosen is { } wanted && limit.Granted < wanted)
        {
            LogTooShort(_logger, Show(wanted), Show(limit.Granted), limit.RemedyFor(wanted));
        }
    }

    /// <param name="Setting">The name under which a user can change the limit.</param>
    /// <param name="Value">Its value.</param>
    /// <param name="IsTotal">Whether it limits the whole stop, and not only the handlers.</param>
    private sealed record Limit(string Setting, TimeSpan Value, bool IsTotal)
    {
        public TimeSpan Granted => IsTotal ? new StopPlan(Value).Handlers : Value;

        public string RemedyFor(TimeSpan wanted) =>
            $"{Setting} from {Show(Value)} to {Show(IsTotal ? StopPlan.TotalFor(wanted) : wanted)}";
    }
}
