using Gossip.Actors;
using Gossip.Tests.Groups;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Jobs;

[Row("G33")]
public sealed class FalseAlarmTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public async Task A_gap_in_latest_values_is_no_problem_until_the_node_has_stopped_fetching()
    {
        using var log = new LoggedWarnings();
        var clock = new ShiftedClock();
        await using var cluster = new Cluster { Logs = log, Time = _ => clock };
        var node = await cluster.StartAsync("a", null);
        await node.PublishAsync("news", "missing here");
        await node.PurgeTopicAsync("news", force: true);
        await cluster.StopAsync(node);

        node = await cluster.StartAsync("a", options => options with
        {
            Bootstrap = [Ports.FindAddress()],
            Times = options.Times with { CatchUpTimeout = Hour },
        });
        var values = await node.OpenLatestAsync<string>("news");
        await values.PutAsync("k", "v");

        Assert.True(await values.GetStatusAsync() is { IsIncomplete: true, Problem: null });
        Assert.Empty(node.Status().TopicWarnings);
        Assert.Empty(log.With("is incomplete"));
        clock.Skip(Hour);
        await GroupRig.UntilAsync(() => log.With("is incomplete") is [_], () => "no warning");
    }

    [Fact]
    public async Task Refused_connections_of_a_site_share_a_line_until_the_site_is_added()
    {
        await using var cluster = new Cluster();
        var hub = await cluster.StartHubAsync();
        var site = await cluster.StartAsync("oslo", given => FleetNodes.SiteOptions(hub) with
        {
            Times = given.Times with
            {
                RedialMin = TimeSpan.FromMilliseconds(20),
                RedialMax = TimeSpan.FromMilliseconds(20),
            },
        });
        await GroupRig.UntilAsync(
            () => hub.Status().Counters["refused.not-member"] >= 3, () => "too few refusals");
        Assert.Matches(
            $@"{site.Did} .* \(\d+ times\)$", Assert.Single(hub.Status().RecentRefusals));

        await hub.Fleet.AddAsync("oslo", [$"{site.Did}"]);

        await GroupRig.UntilAsync(
            () => hub.Status().RecentRefusals.IsEmpty, () => hub.Status().RecentRefusals[0]);
    }
}
