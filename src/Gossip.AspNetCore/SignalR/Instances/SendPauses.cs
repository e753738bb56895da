using System.Collections.Concurrent;
using Gossip.AspNetCore.SignalR.Messages;

namespace Gossip.AspNetCore.SignalR.Instances;

/// <summary>
/// Slows the callers that send to an audience whose clients have all fallen behind, on every
/// instance. It delays no message, and no caller with another audience. Thread-safe.
/// </summary>
internal sealed class SendPauses(InstanceContext context)
{
    /// <summary>No client slows a sender below this rate. One that reads less is too slow.
    /// </summary>
    private const double BytesPerSecondMin = 1 << 20;

    /// <summary>
    /// How long a report counts. Calls that are not awaited would otherwise add up a long pause.
    /// </summary>
    private static readonly TimeSpan ReportTime = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();

    /// <summary>The latest report of each run about an audience.</summary>
    private readonly ConcurrentDictionary<AudienceKey, Dictionary<long, Report>> _reports = new();

    public void Add(long reporter, PaceReport report)
    {
        if (report.Run != context.Run)
        {
            return;
        }

        using var scope = _gate.EnterScope();
        var now = context.Now;
        var reports = _reports.GetOrAdd(new(report.Hub, report.Audience), _ => []);
        if (report.IsKeepingUp)
        {
            reports[reporter] = new(IsKeepingUp: true, now + ReportTime);
            return;
        }

        var earlier = reports.GetValueOrDefault(reporter);
        var remaining = earlier.IsKeepingUp ? 0 : (earlier.Until - now).TotalSeconds;
        var seconds = Math.Clamp(remaining, 0, ReportTime.TotalSeconds)
            + (report.PauseBytes / BytesPerSecondMin);
        reports[reporter] = new(IsKeepingUp: false, now + TimeSpan.FromSeconds(seconds));
    }

    /// <summary>Returns how long a caller waits after it has sent to an audience.</summary>
    public TimeSpan Find(string hub, Audience audience)
    {
        if (!_reports.TryGetValue(new(hub, audience), out var reports))
        {
            return TimeSpan.Zero;
        }

        using var scope = _gate.EnterScope();
        var now = context.Now;
        var current = reports.Values.Where(report => report.Until > now).ToList();
        return current is [] || current.Exists(report => report.IsKeepingUp)
            ? TimeSpan.Zero
            : current.Max(report => report.Until) - now;
    }

    public void RemoveEnded()
    {
        using var scope = _gate.EnterScope();
        foreach (var (audience, reports) in _reports)
        {
            if (reports.Values.All(report => report.Until <= context.Now))
            {
                _reports.TryRemove(audience, out _);
            }
        }
    }

    private readonly record struct Report(bool IsKeepingUp, TimeSpan Until);

    private readonly record struct AudienceKey(string Hub, Audience Audience);
}
