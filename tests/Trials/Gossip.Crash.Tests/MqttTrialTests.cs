using System.Collections.Concurrent;
using Gossip.Tests;

namespace Gossip.Crash.Tests;

[Trait("Row", "G32")]
[Slow]
public sealed class MqttTrialTests
{
    [Fact]
    public async Task After_a_kill_and_a_partition_devices_have_all_messages_and_are_online()
    {
        ConcurrentQueue<string> notes = [];

        var report = await new MqttRun(faults: 2, rate: 60, seed: 1, notes.Enqueue)
            .RunAsync(CancellationToken.None);

        Assert.True(
            report is { IsFaultless: true, Kills: 1, Partitions: 1 },
            $"{report}\n{string.Join('\n', notes)}");
    }
}
