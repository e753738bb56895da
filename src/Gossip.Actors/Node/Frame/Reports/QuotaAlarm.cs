using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Frame.Reports;

/// <summary>Logs and counts the quotas that retention cannot keep.</summary>
internal sealed class QuotaAlarm(NodeContext node, NodeReports reports)
{
    /// <summary>A topic near its quota can cross it with every thousandth entry.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromHours(1);

    private readonly Dictionary<string, TimeSpan> _raisedAt = [];

    public void Raise(IEnumerable<QuotaOverrun> overruns)
    {
        foreach (var overrun in overruns)
        {
            var (name, now) = (overrun.Topic?.Value ?? "", node.Now.Elapsed);
            if (!_raisedAt.TryGetValue(name, out var last) || now - last >= Interval)
            {
                _raisedAt[name] = now;
                node.Logger.QuotaExceeded(overrun.Text);
                reports.Exceed(
                    overrun.Topic is null ? LimitKind.StoredBytes : LimitKind.StoredBytesPerTopic,
                    1,
                    $"{overrun.Bytes} bytes cannot be deleted");
            }
        }
    }
}

/// <summary>The log message of <see cref="QuotaAlarm"/>.</summary>
internal static partial class QuotaLog
{
    [LoggerMessage(500, LogLevel.Warning, "{explanation}")]
    public static partial void QuotaExceeded(this ILogger logger, string explanation);
}
