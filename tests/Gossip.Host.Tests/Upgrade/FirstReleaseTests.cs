using Gossip.AspNetCore.Contracts;
using Gossip.Tests;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>
/// Runs a process of release 228347b, which cannot replicate with later releases, beside them.
/// </summary>
[Slow]
public sealed class FirstReleaseTests : IDisposable
{
    /// <summary>The first release bans a peer at its third malformed frame.</summary>
    private const int Connections = 4;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [WithRelease(Builds.FirstRelease, Builds.Current)]
    [WithRelease(Builds.Current, Builds.FirstRelease)]
    public async Task Both_sides_log_the_version_difference_and_neither_bans_the_other(
        string listening, string dialing)
    {
        using var listener = await RunningBuild.StartAsync(listening, DataOf(listening));
        using var dialer = await RunningBuild.StartAsync(dialing, DataOf(dialing), listener);
        var (old, current) = dialing == Builds.Current ? (listener, dialer) : (dialer, listener);
        await current.UntilAsync(
            $"{Connections} refusals",
            async () => await current.CounterAsync("refused.version-wrong") >= Connections);

        // The old node may dial a second time before its first hello has been read.
        Assert.InRange(await old.CounterAsync("refused.frame-malformed"), 1, 2);
        Assert.Equal(0, await old.CounterAsync("peers-banned"));
        Assert.Null(await current.ReputationOfAsync(old));
        var finding = await BootstrapCheckTests.CheckAsync(old.Listen);
        Assert.Equal(FindingLevel.Warning, finding.Level);
        Assert.Contains("228347b", finding.Text, StringComparison.Ordinal);

        await current.StopAsync();
        await old.StopAsync();
        Assert.Single(current.Log.LinesWith($"{old.Did} at "));
        Assert.Single(current.Log.LinesWith("is refused because it runs the first release"));
        Assert.NotEmpty(old.Log.LinesWith("the peer runs a later release of Gossip"));
    }

    [ReleaseFact(Builds.FirstRelease, Builds.OldestCompatible)]
    public async Task A_banned_later_release_replicates_once_the_old_node_is_upgraded()
    {
        var data = DataOf(Builds.FirstRelease);
        using var old = await RunningBuild.StartAsync(Builds.FirstRelease, data);
        using var later = await RunningBuild.StartAsync(
            Builds.OldestCompatible, DataOf(Builds.OldestCompatible), old);
        await old.PublishAsync(RunningBuild.PublicTopic, "from the old node");
        await later.PublishAsync(RunningBuild.PublicTopic, "from the later node");
        await old.UntilAsync(
            "a ban",
            async () => (string?)(await old.ReputationOfAsync(later))?["standing"] == "banned");
        await old.StopAsync();

        using var upgraded = await RunningBuild.StartAsync(Builds.Current, data, later);

        string[] both = ["from the old node", "from the later node"];
        await upgraded.ExpectAsync(RunningBuild.PublicTopic, both);
        await later.ExpectAsync(RunningBuild.PublicTopic, both);
        await upgraded.StopAsync();
        Assert.Single(upgraded.Log.LinesWith($"The ban of {later.Did} was lifted"));
    }

    private string DataOf(string build) => Path.Combine(_directory.FullName, build);
}
