using Gossip.Tests;

namespace Gossip.Crash.Tests;

/// <summary>A rolling replacement of nodes without volumes, driven only by readiness.</summary>
[Slow]
public sealed class ReplacementTests
{
    [Fact]
    [Trait("Row", "G27")]
    public async Task Replacing_all_nodes_by_empty_ones_leaves_no_message_lost_or_unhandled()
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        List<string> notes = [];
        var run = new ReplacementRun(rounds: 1, megabytes: 3, rate: 10, notes.Add)
        {
            // On a busy machine, a new node must not give up before its members have answered.
            Settings = "times.catch-up-timeout = 5 m",
        };

        var report = await run.RunAsync(deadline.Token);

        Assert.True(
            report is { IsFaultless: true, Replacements: 3 },
            $"{report}\n{string.Join('\n', notes)}");
    }
}
