using Gossip.Actors;
using Gossip.Tests.Nodes;
using static Gossip.Tests.Nodes.HubAndSites;

namespace Gossip.Tests.Fleets;

/// <summary>
/// The setting retention.keep-unsent, on real nodes. A public topic on the same node shows when
/// retention would have deleted the messages.
/// </summary>
[Row("G29")]
[Slow]
public sealed class KeepUnsentTests
{
    private static readonly string[] Sales = ["1", "2", "3", "4"];

    private static readonly GossipRetentionOptions Eager = new()
    {
        Grace = TimeSpan.Zero,
        SweepInterval = TimeSpan.FromMilliseconds(100),
    };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_offline_site_deletes_its_messages_only_after_the_hub_has_them(bool bySize)
    {
        await using var fleet = new HubAndSites(onDisk: true);
        var hub = await fleet.StartHubAsync();
        var site = await fleet.StartSiteAsync("site");
        var topic = await fleet.CreateAsync("site/a", site.Did);
        await JoinedAsync(site, topic);
        await fleet.Cluster.StopAsync(site);
        var retention = bySize
            ? Eager with { TopicBytesMax = 1 }
            : Eager with { Keep = TimeSpan.FromMilliseconds(1) };
        site = await fleet.StartSiteAsync(
            "site", o => o with { Bootstrap = [], Retention = retention });

        foreach (var sale in Sales)
        {
            await PublishAsync(site, topic, sale);
        }

        await SweptAsync(site);
        Assert.Equal(Sales, await ReadAsync(site, topic));
        Assert.Equal(bySize, fleet.Log.With($"'{topic.Name}' exceeds its quota").Length > 0);
        site.Discover(hub.Address!);
        await ExpectAsync(hub, topic, Sales);
        await Cluster.UntilAsync(
            async () => (await site.SyncAsync(null, default)) is [{ IsEqual: true }]
                && (await ReadAsync(site, topic)).SequenceEqual(bySize ? Sales[^1..] : []),
            () => "The site keeps messages that the hub has.");
    }

    [Fact]
    public async Task A_copy_on_a_successor_counts_and_one_on_the_other_node_of_the_site_does_not()
    {
        await using var fleet = new HubAndSites();
        await fleet.StartHubAsync();
        var successor = await fleet.StartHubAsync();
        var one = await fleet.StartSiteAsync("one", WithoutSuccessor);
        var two = await fleet.StartSiteAsync("two", WithoutSuccessor);
        var topic = await fleet.CreateAsync("site/a", one.Did, two.Did);
        await JoinedAsync(successor, topic);
        await Cluster.CompareAsync(fleet.Hub, 3);
        await fleet.Cluster.StopAsync(fleet.Hub);
        two.Discover(one.Address!);

        foreach (var sale in Sales)
        {
            await PublishAsync(one, topic, sale);
        }

        await Cluster.CompareAsync(one, 1);
        await Task.WhenAll(SweptAsync(one), SweptAsync(two));
        Assert.Equal(Sales, await ReadAsync(one, topic));
        Assert.Equal(Sales, await ReadAsync(two, topic));
        two.Discover(successor.Address!);
        await ExpectAsync(successor, topic, Sales);
        await Cluster.CompareAsync(two, 2);
        await ExpectAsync(two, topic, Sales[^1]);

        GossipOptions WithoutSuccessor(GossipOptions options) => options with
        {
            Bootstrap = [fleet.Hub.Address!],
            Retention = Eager with { TopicBytesMax = 1 },
        };
    }

    [Fact]
    public async Task A_site_that_turns_the_setting_off_is_warned()
    {
        await using var fleet = new HubAndSites();

        await fleet.StartSiteAsync(
            "site", o => o with { Retention = new() { KeepUnsent = false } });

        Assert.Single(fleet.Log.With("retention.keep-unsent is overridden"));
    }

    /// <summary>Waits until several sweeps have deleted messages that were published later.
    /// </summary>
    private static async Task SweptAsync(GossipNode node)
    {
        for (var sweep = 0; sweep < 4; sweep++)
        {
            await Cluster.PublishAsync(node, "control");
            await Cluster.UntilAsync(
                async () => (await Cluster.ReadAllAsync(node)).Count <= 1, () => "a sweep");
        }
    }
}
