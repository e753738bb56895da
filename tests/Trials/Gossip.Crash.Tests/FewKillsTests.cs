using Gossip.Tests;

namespace Gossip.Crash.Tests;

/// <summary>Do real nodes keep what they promised when they are killed under load?</summary>
[Slow]
[Collection(nameof(WithoutOtherTrials))]
public sealed class FewKillsTests : IDisposable
{
    private readonly DirectoryInfo _directory =
        Directory.CreateTempSubdirectory("gossip-crash-test-");

    private string Path => _directory.FullName;

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    [Trait("Row", "A9")]
    [Trait("Row", "E2")]
    [Trait("Row", "G12")]
    public async Task Four_kills_lose_repeat_and_invent_nothing()
    {
        var (report, story) = await SmallCrashRun.RunAsync(
            new() { Kills = 4, Seed = 10, Directory = Path });
        Assert.True(report.IsFaultless, story);
        Assert.True(report is { Kills: 4, Nodes: 3, Void: false, Roots.Length: 3 }, story);
        Assert.True(report is { UnknownOutcomes: 0, Retried: > 0, Delivered: > 0 }, story);
        Assert.True(
            report.LogLines.Keys.All(
                kind => kind.StartsWith("Information", StringComparison.Ordinal)),
            story);

        // These publishes have keys and are never pushed early. So a restarted node continues its
        // log, unless no peer has confirmed it in time, which the node counts. Only the count of a
        // node that is killed while it starts is not seen.
        var unconfirmed = report.Counters.GetValueOrDefault("incarnations-begun");
        Assert.InRange(unconfirmed, 0, report.Kills);
        Assert.InRange(report.Logs - report.Nodes - unconfirmed, 0, report.KillsWhileStarting);
    }

    [Fact]
    [Trait("Row", "G1")]
    public async Task Topic_actors_have_counted_every_entry_once()
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        var run = new ActorRun(Path, Topics: 5, Each: 10, Kills: 2, Seed: 13);
        var report = await run.RunAsync(deadline.Token);
        Assert.True(report is { Actors: 50, Wrong: 0, Payloads: > 0 }, $"{report}");
    }

    [Fact]
    [Trait("Row", "G16")]
    public async Task Entities_keep_every_event_that_they_replied_to_and_each_has_its_effect()
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        var report = await new EntityRun(kills: 1, seed: 1).RunAsync(deadline.Token);
        Assert.True(report.IsFaultless, $"{report}");
    }
}
