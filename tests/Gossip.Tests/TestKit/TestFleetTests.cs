using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.TestKit;

namespace Gossip.Tests.Kit;

/// <summary>A hub with sites in the TestKit.</summary>
[Row("G29")]
[Slow]
public sealed class TestFleetTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly ConcurrentQueue<string> _handled = new();

    [Fact]
    [Quick]
    public async Task The_hub_handles_an_offline_sites_message_after_both_have_restarted()
    {
        await using var fleet = await StartAsync();
        await fleet.Hub.JoinGroupAsync<string>(FleetTopics.AllSites, "ledger", RecordAsync);
        fleet.Disconnect("oslo");
        await fleet["oslo"].PublishAsync(FleetTopics.OwnSite, "tea");

        fleet.Timeout = TimeSpan.FromMilliseconds(200);
        var timeout = await Assert.ThrowsAsync<TimeoutException>(
            () => fleet.WaitForGroupAsync(FleetTopics.AllSites, "ledger"));
        Assert.Matches(@"\(the hub\) lacks 1 .* from node 1 \(oslo\)", timeout.Message);

        fleet.Timeout = Patience;
        foreach (var node in new[] { fleet.Hub, fleet["oslo"] })
        {
            await node.StopAsync();
            await node.StartAsync();
        }

        await fleet["bergen"].PublishAsync(FleetTopics.OwnSite, "milk");
        await fleet.WaitForGroupAsync(FleetTopics.Site("bergen"), "ledger");
        Assert.Equal(["bergen: milk"], _handled);

        fleet.Reconnect("oslo");
        await fleet.WaitForGroupAsync(FleetTopics.AllSites, "ledger");
        Assert.Equal(["bergen: milk", "oslo: tea"], _handled);
    }

    [Fact]
    [Quick]
    public async Task Each_site_has_its_own_group_and_cannot_use_the_topic_of_another()
    {
        await using var fleet = await StartAsync();
        foreach (var site in fleet.Sites.Values)
        {
            await site.JoinGroupAsync<string>(
                FleetTopics.Common, "tills", RecordAsync, new() { JoinTimeout = Patience * 10 });
        }

        await fleet.Hub.PublishAsync(FleetTopics.Common, "prices");
        await fleet.WaitForGroupAsync(FleetTopics.Common, "tills");

        Assert.Equal([": prices", ": prices"], _handled);
        await Assert.ThrowsAsync<GossipException>(
            () => fleet["oslo"].PublishAsync(FleetTopics.Site("bergen"), "forged"));
    }

    [Fact]
    public async Task Convergence_covers_new_topics_but_neither_local_ones_nor_removed_sites()
    {
        await using var fleet = await StartAsync();
        await fleet.Hub.Node.Fleet.RemoveAsync("bergen");
        await fleet.Hub.PublishAsync("local", "of the hub");
        await fleet["oslo"].PublishAsync("local", "of the site");
        fleet.Disconnect("oslo");
        await fleet.Hub.PublishAsync("fleet/files@hub", "manual");

        fleet.Reconnect("oslo");
        await fleet.WaitForConvergenceAsync();

        Assert.False(fleet["oslo"].Node.HubTopics.IsAwaited("fleet/files@hub"));
    }

    [Fact]
    public async Task The_hub_asks_a_site_and_reads_its_latest_values()
    {
        await using var fleet = await StartAsync();
        var readings = await fleet.Hub.Node.Fleet.OpenValuesAsync<string>("readings");
        await fleet.WaitForConvergenceAsync();
        var oslo = fleet["oslo"];
        var own = await oslo.Node.OpenLatestAsync<string>(FleetTopics.OwnValues("readings"));
        await oslo.StartResponderAsync<string, string>(
            FleetTopics.OwnSite, (request, _) => Task.FromResult($"7 {request.Value}"));

        await own.PutAsync("freezer", "-18");
        await fleet.WaitForConvergenceAsync();

        Assert.Equal("-18", (await readings.ForSite("oslo").GetAsync("freezer"))?.Value);
        Assert.Equal(
            "7 tea", await fleet.Hub.RequestAsync<string, string>(FleetTopics.Site("oslo"), "tea"));
    }

    [Theory]
    [InlineData("oslo", "listed twice")]
    [InlineData("münchen", "ASCII letters")]
    public async Task A_bad_name_is_explained(string second, string reason)
    {
        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => TestFleet.StartAsync(["oslo", second]));

        Assert.Contains(reason, refusal.Message);
    }

    private static async Task<TestFleet> StartAsync()
    {
        var fleet = await TestFleet.StartAsync(["oslo", "bergen"]);
        fleet.Timeout = Patience;
        return fleet;
    }

    private Task RecordAsync(Message<string> message, CancellationToken stop)
    {
        _handled.Enqueue($"{FleetTopics.SiteOf(message.Topic)}: {message.Value}");
        return Task.CompletedTask;
    }
}
