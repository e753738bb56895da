using System.Collections.Concurrent;
using System.Text.Json;
using Gossip.Tests;
using Gossip.Tests.Storage;

namespace Gossip.Crash.Tests;

/// <summary>Three faults. The deployments and the freeze take too long, and need the command.
/// </summary>
[Row("G43")]
[Slow]
public sealed class SeatTrialTests
{
    [PostgresTheory]
    [InlineData(1)]
    public async Task Instances_without_disks_keep_their_promises_through_faults(int seed)
    {
        // The kill is not first, because it frees no seat in the server's first 30 seconds.
        SeatFault[] plan = [SeatFault.ScaleToZero, SeatFault.KillOfAll, SeatFault.DatabaseRestart];
        ConcurrentQueue<string> notes = [];

        var report = await new SeatRun(plan, rate: 10, seed, notes.Enqueue)
            .RunAsync(CancellationToken.None);

        Assert.True(
            report is { IsFaultless: true, Ledger: { Canceled: > 0, Values: > 0 } },
            $"{JsonSerializer.Serialize(report, CrashJson.Shared.SeatReport)}\n"
            + string.Join('\n', notes));
    }
}
