using System.Collections.Concurrent;
using System.Text.Json;
using Gossip.Tests;
using Gossip.Tests.Storage;

namespace Gossip.Crash.Tests;

/// <summary>Three faults. The others take too long, and need the command.
/// </summary>
[Row("G43")]
[Row("G54")]
[Row("G56")]
[Slow]
public sealed class SeatTrialTests
{
    private static readonly string[] Required =
    [
        "order", "cancellation", "latest_value",
        "inbox_output", "plain_output", "timer_fires", "timer_stops",
        "one_copy", "one_order", "old_message", "erasure",
    ];

    [PostgresTheory]
    [InlineData(1)]
    public async Task Instances_without_disks_keep_their_promises_through_faults(int seed)
    {
        string[] kinds = ["scale-to-zero", "kill-all", "restart"];
        var settings = new SeatSettings(seed)
        {
            Faults = [.. SeatFault.All.Where(fault => kinds.Contains(fault.Name))],
            FaultsMin = kinds.Length,

            // At the full rate, a busy machine makes requests and backplane messages expire.
            Slowdown = 4,
        };
        ConcurrentQueue<string> notes = [];

        var report = await new SeatRun(settings, notes.Enqueue).RunAsync(CancellationToken.None);

        Assert.True(
            report.IsFaultless && !report.Unchecked.Intersect(Required).Any(),
            $"{JsonSerializer.Serialize(report, CrashJson.Shared.SeatReport)}\n"
            + string.Join('\n', notes));
    }
}
