using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Fleets;

/// <summary>The metrics by which a hub says which of its sites are offline.</summary>
[Row("G29")]
[Slow]
public sealed class SiteMetricTests
{
    [Fact]
    public async Task A_site_has_a_series_until_it_is_removed_also_after_a_restart_of_the_hub()
    {
        var clock = new ShiftedClock();
        await using var cluster = new Cluster { Time = _ => clock };
        var hub = await cluster.StartHubAsync();
        var oslo = await cluster.EnrolAsync("oslo", hub);
        await hub.Fleet.AddAsync("bergen", [FleetNodes.NewDid()]);
        await using (var before = await ServedNode.StartAsync(hub))
        {
            await before.WaitForMetricAsync("""^gossip_site_connected\{site="oslo"} 1$""");
            await before.WaitForMetricAsync("""^gossip_site_offline_seconds\{site="oslo"} 0$""");
            await cluster.StopAsync(oslo);
            await before.WaitForMetricAsync("""^gossip_site_connected\{site="oslo"} 0$""");
        }

        await cluster.StopAsync(hub);
        clock.Shift = TimeSpan.FromSeconds(90_000);
        hub = await cluster.StartHubAsync();
        await using var after = await ServedNode.StartAsync(hub);

        await after.WaitForMetricAsync("""^gossip_site_offline_seconds\{site="oslo"} 9\d{4}$""");
        await hub.Fleet.RemoveAsync("oslo");
        var metrics = await after.WaitForMetricAsync("""connected\{site="bergen"} 0\n#""");
        Assert.DoesNotContain("gossip_site_offline_seconds{", metrics);
    }

    [Fact]
    public async Task Offline_sites_keep_their_series_if_there_are_too_many()
    {
        await using var cluster = new Cluster(onDisk: false);
        var hub = await cluster.StartHubAsync(
            "hub", o => o with { Sizes = o.Sizes with { MetricSeriesMax = 1 } });
        await cluster.EnrolAsync("bergen", hub);
        await cluster.StopAsync(await cluster.EnrolAsync("oslo", hub));
        await using var served = await ServedNode.StartAsync(hub);

        var metrics = await served.WaitForMetricAsync("""connected\{site="oslo"} 0$""");

        Assert.DoesNotContain("site=\"bergen\"", metrics);
        await served.WaitForMetricAsync("""^gossip_series_omitted\{kind="site"} 1$""");
    }
}
