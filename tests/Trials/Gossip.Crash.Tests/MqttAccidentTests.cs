using System.Collections.Concurrent;
using Gossip.Tests;

namespace Gossip.Crash.Tests;

[Trait("Row", "G36")]
[Slow]
public sealed class MqttAccidentTests
{
    [ShellFact("command -v /bin/kill")]
    public async Task After_a_partition_a_restore_and_a_pause_values_and_subscriptions_are_right()
    {
        ConcurrentQueue<string> notes = [];
        var run = new MqttRun(faults: 3, rate: 60, seed: 1, notes.Enqueue) { HasAccidents = true };

        var report = await run.RunAsync(CancellationToken.None);

        Assert.True(
            report is { IsFaultless: true, Partitions: 1, Restores: 1, Pauses: 1 },
            $"{report}\n{string.Join('\n', notes)}");
    }
}
