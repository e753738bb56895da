using Gossip.Tests;

namespace Gossip.Crash.Tests;

/// <summary>What is left of a node's entries when its disk is lost.</summary>
[Slow]
public sealed class DiskLossTests : IDisposable
{
    private readonly DirectoryInfo _directory =
        Directory.CreateTempSubdirectory("gossip-crash-test-");

    private string Path => _directory.FullName;

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    [Trait("Row", "G11")]
    public async Task What_a_peer_acknowledged_survives_the_loss_of_a_disk()
    {
        var (report, story) = await SmallCrashRun.RunAsync(
            new() { Destroys = 2, Acks = 1, Seed = 11, Directory = Path });
        Assert.True(report.IsFaultless, story);
        Assert.True(report is { Destroys: 2, Void: false, Logs: 5 }, story);
    }

    [Fact]
    [Trait("Row", "G11")]
    public async Task What_no_peer_acknowledged_is_missed_when_a_disk_is_lost()
    {
        var (report, story) = await SmallCrashRun.RunAsync(
            new() { Destroys = 2, Push = false, Seed = 12, Directory = Path });
        Assert.True(report is { Destroys: 2, Void: false, Lost: > 0 }, story);
        Assert.True(report is { Duplicates: 0, NumbersReused: 0, Phantoms: 0 }, story);
    }
}
