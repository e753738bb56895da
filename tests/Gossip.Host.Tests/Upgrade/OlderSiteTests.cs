using Gossip.Actors.Protocol;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>A process of an earlier release as a site of a current hub.</summary>
[Slow]
public sealed class OlderSiteTests
{
    [Theory]
    [WithRelease(Builds.OldestCompatible)]
    [WithRelease(Builds.FirstWithGroups)]
    public async Task It_joins_by_reference_and_by_itself_after_its_upgrade(string release)
    {
        await using var fleet = new HubAndSites();
        var hub = await fleet.StartHubAsync();
        var data = fleet.Cluster.DirectoryOf("site");
        using var installed = await RunningBuild.StartAsync(release, data);
        await installed.StopAsync();
        var own = await fleet.CreateAsync("site/a", Did.Parse(installed.Did));
        var common = await fleet.CreateAsync("fleet", Did.Parse(installed.Did));
        await HubAndSites.PublishAsync(hub, own, "command");
        await HubAndSites.PublishAsync(hub, common, "prices");
        var bootstrap = $"bootstrap = [\"{hub.Address}\"]";

        using var old = await RunningBuild.StartAsync(
            release, data, hocon: $"gossip {{ {bootstrap}, cluster = off }}");
        await old.PostAsync($"{RunningBuild.PathOf($"{own}")}/join");
        await old.ExpectAsync(own.Name.Value, ["command"]);
        await old.PublishAsync(own.Name.Value, "sale");
        await HubAndSites.ExpectAsync(hub, own, "command", "sale");
        Assert.Equal(0, await old.CounterAsync("refused.message-unexpected"));
        await old.StopAsync();

        using var upgraded = await RunningBuild.StartAsync(
            Builds.Current, data,
            hocon: $"gossip {{ preset = site, {bootstrap}, log-level = debug, "
                + $"join-offers-from = [\"{hub.Did}\"] }}");
        await upgraded.UntilAsync("the join", () => Task.FromResult(
            $"{upgraded.Log}".Contains("Joined topic", StringComparison.Ordinal)));
        await upgraded.ExpectAsync(common.Name.Value, ["prices"]);
    }
}
