using Gossip.Host.Tests.Accidents;
using Gossip.Tests;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>Runs a hub and a site of different builds, and then upgrades the older one.</summary>
[Slow]
public sealed class FleetUpgradeTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");
    private readonly string _hubAddress = Ports.FindAddress();
    private readonly List<string> _published = [];

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [WithRelease(Builds.Current, Builds.LastRelease)]
    [WithRelease(Builds.LastRelease, Builds.Current)]
    public async Task A_site_is_added_and_exchanges_messages_before_and_after_the_upgrade(
        string ofHub, string ofSite)
    {
        using var hub = await StartHubAsync(ofHub);
        using var site = await StartSiteAsync(ofSite, hub);
        await AccidentRig.EnrolAsync(hub, site);
        await ExchangeAsync(hub, site);

        var isHubOld = ofHub != Builds.Current;
        await (isHubOld ? hub : site).StopAsync();
        await PublishAsync(isHubOld ? site : hub, hub);
        using var upgraded =
            await (isHubOld ? StartHubAsync(Builds.Current) : StartSiteAsync(Builds.Current, hub));

        await ExchangeAsync(isHubOld ? upgraded : hub, isHubOld ? site : upgraded);
    }

    private static string TopicOf(RunningBuild hub) => $"site/oslo@{hub.Did}";

    private async Task ExchangeAsync(RunningBuild hub, RunningBuild site)
    {
        await PublishAsync(hub, hub);
        await PublishAsync(site, hub);
        foreach (var node in new[] { hub, site })
        {
            await node.ExpectAsync(TopicOf(hub), _published);
            Assert.Equal(0, await node.CounterAsync("refused.message-unexpected"));
        }
    }

    private Task<string> PublishAsync(RunningBuild author, RunningBuild hub)
    {
        _published.Add($"message {_published.Count}");
        return author.PublishAsync(TopicOf(hub), _published[^1]);
    }

    private Task<RunningBuild> StartHubAsync(string build) => RunningBuild.StartAsync(
        build, Path.Combine(_directory.FullName, "hub"), hocon: "gossip.preset = hub",
        listen: _hubAddress);

    private Task<RunningBuild> StartSiteAsync(string build, RunningBuild hub) =>
        RunningBuild.StartAsync(
            build, Path.Combine(_directory.FullName, "site"), hub,
            "gossip { preset = site, times.redial-max = 1 s, "
                + $"join-offers-from = [\"{hub.Did}\"] }}");
}
