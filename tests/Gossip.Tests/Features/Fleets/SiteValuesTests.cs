using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static Gossip.Tests.Fleets.SiteValuesChecks;

namespace Gossip.Tests.Fleets;

/// <summary>The latest values that each site shares with its hub.</summary>
[Row("G29")]
[Slow]
public sealed class SiteValuesTests : IAsyncLifetime
{
    private readonly Cluster _cluster = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Values_flow_in_both_directions_and_only_between_a_site_and_its_hub()
    {
        var hub = await _cluster.StartHubAsync(new() { CommonTopic = false });
        var oslo = await _cluster.EnrolAsync("oslo", hub);
        var readings = await hub.Fleet.OpenValuesAsync<string>(Readings);
        await using var watch = readings.WatchAsync("t").GetAsyncEnumerator();
        var inOslo = await OpenOwnAsync(oslo);
        await inOslo.PutAsync("t1", "4");
        await inOslo.PutAsync("door", "open");
        Assert.Equal("oslo t1=4", await NextAsync(watch));

        var bergen = await _cluster.EnrolAsync("bergen", hub);
        await (await OpenOwnAsync(bergen)).PutAsync("t1", "7");
        Assert.Equal("bergen t1=7", await NextAsync(watch));
        var limits = await hub.OpenLatestAsync<string>(FleetTopics.SiteValues("limits", "oslo"));
        await limits.PutAsync("t1", "8");

        await ExpectAsync(await OpenOwnAsync(oslo, "limits"), "t1=8");
        await ExpectAsync(await OpenOwnAsync(bergen, "limits"));
        await ExpectAsync(readings, "bergen t1=7", "oslo door=open", "oslo t1=4");
        Assert.Equal(2, (await readings.ListAsync("t")).Count);
        Assert.Equal(
            ["site/bergen", "_values/limits/bergen", "_values/readings/bergen"],
            await TopicsOfAsync(hub, bergen.Did));
        await inOslo.DeleteAsync("t1");
        Assert.Equal("oslo t1=", await NextAsync(watch));
    }

    [Fact]
    public async Task The_first_batch_has_all_sites_and_the_next_has_only_what_has_changed_since()
    {
        var hub = await _cluster.StartHubAsync();
        var readings = await hub.Fleet.OpenValuesAsync<string>(Readings);
        foreach (var site in new[] { "oslo", "bergen" })
        {
            await hub.Fleet.AddAsync(site, [FleetNodes.NewDid()]);
            await readings.ForSite(site).PutAsync("t1", "4");
        }

        await using var watch = readings.WatchBatchesAsync().GetAsyncEnumerator();

        Assert.Equal([("bergen", false), ("oslo", false)], await NextBatchAsync());
        await readings.ForSite("oslo").DeleteAsync("t1");
        Assert.Equal([("oslo", true)], await NextBatchAsync());

        async Task<IEnumerable<(string, bool)>> NextBatchAsync()
        {
            Assert.True(await watch.MoveNextAsync());
            return watch.Current.Select(item => (item.Site, item.Change.IsDeleted));
        }
    }

    [Fact]
    public async Task Both_sides_keep_their_values_through_restarts_and_an_offline_site_catches_up()
    {
        var address = Ports.FindAddress();
        var hub = await StartHubAsync();
        var oslo = await _cluster.EnrolAsync("oslo", hub);
        var readings = await hub.Fleet.OpenValuesAsync<string>(Readings);

        // No application on the site has opened the topic.
        await HubAndSites.UntilAsync(() => oslo.LatestTopics.Count == 1, "the site has opted in");
        await _cluster.StopAsync(oslo);
        await readings.ForSite("oslo").PutAsync("limit", "8");
        await _cluster.StopAsync(hub);
        oslo = await _cluster.StartSiteAsync("oslo", hub);
        var inOslo = await OpenOwnAsync(oslo);
        await inOslo.PutAsync("t1", "4");
        await HubAndSites.UntilAsync(() => oslo.Status().Unsent?.Messages == 1, "one is unsent");
        hub = await StartHubAsync();

        await ExpectAsync(inOslo, "limit=8", "t1=4");
        await hub.Fleet.AddAsync("bergen", [FleetNodes.NewDid()]);
        await HubAndSites.UntilAsync(() => hub.LatestTopics.Count == 2, "the hub has opted in");
        await ExpectAsync(
            await hub.Fleet.OpenValuesAsync<string>(Readings), "oslo limit=8", "oslo t1=4");

        Task<GossipNode> StartHubAsync() =>
            _cluster.StartHubAsync("hub", options => options with { Listen = address });
    }

    [Fact]
    public async Task A_removed_node_loses_all_sets_and_a_removed_site_is_no_longer_listed()
    {
        var hub = await _cluster.StartHubAsync();
        var readings = await hub.Fleet.OpenValuesAsync<string>(Readings);
        var oslo = await _cluster.EnrolAsync("oslo", hub);
        var spare = Did.Parse(FleetNodes.NewDid());
        await hub.Fleet.AddAsync("oslo", [$"{spare}"]);
        Assert.Contains("_values/readings/oslo", await TopicsOfAsync(hub, spare));
        await (await OpenOwnAsync(oslo)).PutAsync("t1", "4");
        await using var watch = readings.WatchAsync().GetAsyncEnumerator();
        Assert.Equal("oslo t1=4", await NextAsync(watch));

        await hub.Fleet.RemoveAsync("oslo", [$"{spare}"]);
        Assert.Empty(await TopicsOfAsync(hub, spare));
        Assert.Contains("_values/readings/oslo", await TopicsOfAsync(hub, oslo.Did));
        await hub.Policies.InviteAsync(
            TopicName.Of("_values/readings/oslo", hub.Did), spare, new());
        await hub.Fleet.RemoveAsync("oslo");

        Assert.Empty(await TopicsOfAsync(hub, spare));
        Assert.Empty(await TopicsOfAsync(hub, oslo.Did));
        Assert.Empty(await readings.ListAsync());
        Assert.Equal("oslo t1=", await NextAsync(watch));
        await ExpectAsync(readings.ForSite("oslo"), "t1=4");
        await HubAndSites.UntilAsync(() => hub.Status().PeersConnected == 0, "no site is left");
        var limits = await hub.Fleet.OpenValuesAsync<string>("limits");
        Assert.Empty(await TopicsOfAsync(hub, oslo.Did));
        Assert.Equal("site-unknown", await CodeAsync(limits.ForSite("oslo").PutAsync("t1", "8")));
        Assert.Equal("site-unknown", await CodeAsync(limits.ForSite("olso").PutAsync("t1", "8")));
        await hub.Fleet.AddAsync("oslo", [$"{oslo.Did}"]);
        Assert.Equal("oslo t1=4", await NextAsync(watch));
    }

    [Fact]
    public async Task A_key_that_was_rotated_only_in_a_values_topic_is_removed_and_gets_no_set()
    {
        var hub = await _cluster.StartHubAsync(new() { CommonTopic = false });
        await hub.Fleet.OpenValuesAsync<string>(Readings);
        var oslo = await _cluster.EnrolAsync("oslo", hub);
        await (await OpenOwnAsync(oslo)).WaitForCatchUpAsync();
        await oslo.LeaveTopicAsync(FleetTopics.OwnSite, force: true);
        await oslo.RotateKeyAsync(default);
        await Cluster.UntilAsync(
            async () => await TopicsOfAsync(hub, oslo.Did) is ["site/oslo"], () => "not rotated");

        await hub.Fleet.OpenValuesAsync<string>("limits");
        Assert.Equal(["site/oslo"], await TopicsOfAsync(hub, oslo.Did));
        await hub.Fleet.RemoveAsync("oslo", [$"{oslo.Did}"]);

        Assert.All(await hub.TopicsAsync(), topic => Assert.Empty(topic.Policy!.Members));
    }

    [Fact]
    public async Task The_hub_completes_an_interrupted_set_and_follows_a_revocation_in_a_site()
    {
        var hub = await _cluster.StartHubAsync(new() { CommonTopic = false });
        var (oslo, bergen, gone) = (NewKey(), NewKey(), NewKey());
        await hub.Fleet.AddAsync([new("oslo", [$"{oslo}"]), new("bergen", [$"{bergen}"])]);
        await hub.Fleet.AddAsync("oslo", [$"{gone}"]);
        await hub.Fleet.RemoveAsync("oslo", [$"{gone}"]);
        await hub.Fleet.AddAsync(new string('a', 59), [FleetNodes.NewDid()]);
        var begun = await hub.Policies.CreateAsync("_values/readings/oslo", new());
        await hub.Policies.InviteAsync(begun.Name, gone, new());
        await hub.Policies.CreateAsync("_values/other/topic", new());
        await _cluster.StopAsync(hub);

        hub = await _cluster.StartHubAsync(new() { CommonTopic = false });

        await Cluster.UntilAsync(
            async () => await TopicsOfAsync(hub, oslo) is [_, "_values/readings/oslo"]
                && await TopicsOfAsync(hub, bergen) is [_, "_values/readings/bergen"]
                && await TopicsOfAsync(hub, gone) is [] && hub.LatestTopics.Count == 2,
            () => "the set is incomplete");

        static Did NewKey() => Did.Parse(FleetNodes.NewDid());
    }

    [Fact]
    public async Task The_second_hub_node_shares_the_values_and_governs_them_after_a_take_over()
    {
        var first = await _cluster.StartHubAsync();
        await _cluster.StopAsync(first);
        var second = await _cluster.StartHubAsync(
            "second", o => o with { JoinOffersFrom = [first.Did], Members = [first.Did] });
        first = await _cluster.StartHubAsync("hub", o => o with
        {
            Bootstrap = [second.Address!],
            Members = [second.Did],
            Fleet = new() { SecondHub = second.Did },
        });
        var oslo = await _cluster.EnrolAsync("oslo", first, second);
        var readings = await second.Fleet.OpenValuesAsync<string>(Readings);
        Assert.Equal(
            "policy-missing",
            await CodeAsync(second.PublishAsync(FleetTopics.SiteValues(Readings, "oslo"), "a")));
        await first.Fleet.OpenValuesAsync<string>(Readings);
        var inOslo = await OpenOwnAsync(oslo);
        await inOslo.PutAsync("t1", "4");
        await ExpectAsync(readings, "oslo t1=4");
        await second.WaitForSiteAsync("oslo", site => site.Lag == 0);

        await _cluster.KillAsync(first);
        Assert.Equal(3, await second.Fleet.TakeOverAsync());
        await readings.ForSite("oslo").PutAsync("limit", "8");
        var bergen = await _cluster.EnrolAsync("bergen", second, first);
        await (await OpenOwnAsync(bergen)).PutAsync("t1", "7");

        await ExpectAsync(inOslo, "limit=8", "t1=4");
        await ExpectAsync(readings, "bergen t1=7", "oslo limit=8", "oslo t1=4");
        await second.Fleet.RemoveAsync("oslo");
        Assert.Empty(await TopicsOfAsync(second, oslo.Did));
    }

    [Fact]
    public async Task Applications_inject_the_values_and_a_watch_ends_when_the_hub_begins_to_stop()
    {
        using var office = Build(
            GossipOptions.Hub with { Listen = "127.0.0.1:0", AllowInMemory = true },
            gossip => gossip.AddSiteValues<string>(Readings));
        await office.StartAsync();
        var hub = office.Services.GetRequiredService<GossipNode>();
        using var depot = Build(
            FleetNodes.SiteOptions(hub),
            gossip => gossip.AddLatest<string>(FleetTopics.OwnValues(Readings)));
        await depot.StartAsync();
        var site = depot.Services.GetRequiredService<GossipNode>();
        var own = depot.Services.GetRequiredService<ILatestValues<string>>();
        await hub.Fleet.AddAsync("oslo", [$"{site.Did}"]);
        await own.WaitForCatchUpAsync().WaitAsync(Deadline);
        var all = office.Services.GetRequiredService<ISiteValues<string>>();
        await using var watch = all.WatchAsync().GetAsyncEnumerator();

        await own.PutAsync("t1", "4");
        Assert.Equal("oslo t1=4", await NextAsync(watch));
        await all.ForSite("oslo").PutAsync("t1", "5");
        Assert.Equal("oslo t1=5", await NextAsync(watch));
        await ExpectAsync(own, "t1=5");
        await ExpectAsync(all, "oslo t1=5");
        var missing = await Assert.ThrowsAsync<GossipException>(
            () => site.PublishAsync(FleetTopics.OwnValues("limits"), "a"));
        Assert.Contains("must have used the set 'limits'", missing.Message);
        Assert.Equal(
            "options-invalid", await CodeAsync(site.Fleet.OpenValuesAsync<string>(Readings)));

        var next = watch.MoveNextAsync().AsTask();
        office.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        Assert.False(await next.WaitAsync(Deadline));
        await depot.StopAsync();
        await office.StopAsync();

        static IHost Build(GossipOptions options, Action<GossipBuilder> configure)
        {
            var builder = new HostApplicationBuilder(
                new HostApplicationBuilderSettings { DisableDefaults = true });
            configure(builder.Services.AddGossip(options));
            return builder.Build();
        }
    }

    [Fact]
    public void Names_that_cannot_be_part_of_a_label_are_refused()
    {
        Assert.Equal("_values/readings@hub", FleetTopics.OwnValues(Readings));
        Assert.Equal(64 + 4, FleetTopics.SiteValues(Readings, new('a', 47)).Length);
        Assert.Throws<ArgumentException>(() => FleetTopics.SiteValues(Readings, new('a', 48)));
        Assert.Throws<ArgumentException>(() => FleetTopics.SiteValues(Readings, "a/b"));
        Assert.Throws<ArgumentException>(() => FleetTopics.OwnValues("a/b"));
        Assert.Throws<ArgumentException>(() => FleetTopics.OwnValues(new('a', 33)));
    }

    private static async Task<string> CodeAsync(Task call) =>
        (await Assert.ThrowsAsync<GossipException>(() => call)).Code;
}
