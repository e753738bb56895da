using Gossip.Host.Output;

namespace Gossip.Crash.Tests;

/// <summary>A run of a few kills, with all that it said.</summary>
internal static class SmallCrashRun
{
    public static async Task<(CrashReport Report, string Story)> RunAsync(CrashSettings settings)
    {
        using var notes = new StringWriter();
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        using var run = new CrashRun(
            settings with { Rate = 40 }, // The node that is about to die gets all it can take.
            new Terminal(notes, notes, isJson: true), TimeProvider.System);
        var report = await run.RunAsync(destroyed: 0, deadline.Token);
        return (report, $"{report}\n{notes}\n{string.Join('\n', run.Oddities)}");
    }
}
