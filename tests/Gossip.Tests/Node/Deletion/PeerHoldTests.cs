using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;
using static Gossip.Tests.Holds.HoldRig;

namespace Gossip.Tests.Holds;

/// <summary>What retention spares for peers, archives and sites.</summary>
[Row("G57")]
[Slow]
public sealed class PeerHoldTests : IAsyncLifetime
{
    private const string Oslo = "site/oslo@hub";

    private static readonly TopicName Topic = new(Orders);

    private readonly HubAndSites _fleet = new(onDisk: true);

    private Cluster Nodes => _fleet.Cluster;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _fleet.DisposeAsync().AsTask();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_keeps_its_messages_until_a_peer_has_them_or_is_removed(bool returns)
    {
        var shop = await StartAsync("shop", Brief);
        var other = await StartAsync("other", Eager, shop);
        await Cluster.CompareAsync(shop, peers: 1);
        await PublishAsync(shop, "12");
        await UntilStoredAsync(shop, "");
        await Nodes.StopAsync(other);
        await HubAndSites.UntilAsync(() => shop.Status().PeersConnected == 0, "no peer");

        await PublishAsync(shop, "345");

        var problem = await UntilHeldAsync(shop, "peers");
        Assert.Equal("345", await ReadAsync(shop));
        if (returns)
        {
            await UntilStoredAsync(await StartAsync("other", Eager, shop), "12345");
        }
        else
        {
            shop.RemovePeer(problem.Remedy.Split("gossip peers remove ")[1]);
        }

        await UntilStoredAsync(shop, "");
        await UntilReleasedAsync(shop);
    }

    [Fact]
    public async Task A_node_that_starts_offline_holds_only_what_no_peer_has_confirmed()
    {
        var shop = await StartAsync("shop", Small);
        var other = await StartAsync("other", Eager, shop);
        await Cluster.CompareAsync(shop, peers: 1);
        foreach (var (digits, kept) in new[] { ("1111", "1111"), ("2", "1112"), ("3", "1123") })
        {
            await PublishAsync(shop, digits);
            await UntilStoredAsync(shop, kept);
        }

        await Nodes.StopAsync(other);
        await PublishAsync(shop, "45");
        await Nodes.StopAsync(shop);

        shop = await StartAsync("shop", Brief);

        await UntilHeldAsync(shop, "peers");
        await Cluster.UntilAsync(async () => (await ReadAsync(shop))[0] != '1', () => "1 stays.");
        Assert.Matches("^2?3?45$", await ReadAsync(shop));
    }

    [Fact]
    public async Task A_node_waits_for_a_bootstrap_address_that_has_never_answered()
    {
        var gone = await StartAsync("gone", Eager);
        var address = gone.Address!;
        await Nodes.StopAsync(gone);
        var shop = await Nodes.StartAsync(
            "shop", options => options with { Retention = Brief, Bootstrap = [address] });

        await PublishAsync(shop, "123");

        await UntilHeldAsync(shop, "peers");
    }

    [Fact]
    public async Task A_node_that_dials_only_itself_waits_for_nobody()
    {
        var shop = await StartAsync("shop", Brief);
        shop.Discover(shop.Address!);

        await PublishAsync(shop, "123");

        await UntilStoredAsync(shop, "");
    }

    [Fact]
    public async Task A_topic_that_no_peer_replicates_is_not_held_even_while_one_is_away()
    {
        var shop = await StartAsync("shop", Brief);
        var other = await StartAsync("other", Eager, shop);
        await PublishAsync(shop, "12", "local");
        await UntilStoredAsync(shop, "", "local");
        await Nodes.StopAsync(other);

        await PublishAsync(shop, "34", "local");

        await UntilStoredAsync(shop, "", "local");
    }

    [Fact]
    public async Task An_archive_that_was_offline_gets_the_messages_of_all_authors()
    {
        var archive = await StartAsync("archive", Eager);
        var limits = Brief with { Archives = [archive.Did] };
        var subject = $"archive/{archive.Did}";
        await Nodes.StopAsync(archive);
        var shop = await StartAsync("shop", limits);
        var other = await StartAsync("other", Eager, shop);

        await PublishAsync(other, "123");

        await UntilHeldAsync(shop, subject);
        await UntilStoredAsync(shop, "123");
        await Nodes.StopAsync(other);
        await UntilStoredAsync(await StartAsync("archive", Eager, shop), "123");
        await UntilStoredAsync(shop, "3");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_hub_keeps_the_commands_of_a_site_until_it_returns_or_is_removed(
        bool returns)
    {
        var (hub, site) = await StartFleetAsync(Brief);
        await Nodes.StopAsync(site);

        await PublishAsync(hub, "0123456789", Oslo);

        var problem = await UntilHeldAsync(hub, "site/oslo");
        Assert.EndsWith("run: gossip fleet remove oslo", problem.Remedy);
        if (returns)
        {
            site = await _fleet.StartSiteAsync("site");
            await UntilStoredAsync(site, "0123456789", FleetTopics.OwnSite);
            await Cluster.CompareAsync(hub, peers: 1);
        }
        else
        {
            await hub.Fleet.RemoveAsync("oslo");
        }

        await UntilStoredAsync(hub, "", Oslo);
    }

    [Fact]
    public async Task A_site_that_was_offline_before_the_first_limit_loses_nothing_to_a_quota()
    {
        var (hub, site) = await StartFleetAsync(Eager);
        await PublishAsync(site, "00", FleetTopics.OwnSite);
        await UntilStoredAsync(hub, "00", Oslo);
        await hub.PurgeTopicAsync(hub.HubTopics.Resolve(Oslo).Name.Value, force: true);
        await Nodes.StopAsync(site);
        await PublishAsync(hub, "1234567", Oslo);
        await Nodes.StopAsync(hub);

        hub = await Nodes.StartAsync("hub-0", _ => hub.Options with { Retention = Small });

        await UntilHeldAsync(hub, "site/oslo");
        await PublishAsync(hub, "8", Oslo);
        Assert.Equal("012345678", await ReadAsync(hub, Oslo));
    }

    [Fact]
    public async Task A_full_hub_fetches_nothing_from_a_site_which_keeps_publishing()
    {
        var (hub, site) = await StartFleetAsync(Small, onSite: Small);
        await RunGroupAsync(hub, "billing", Oslo);
        await PublishAsync(site, "111111", FleetTopics.OwnSite);
        await UntilHeldAsync(hub, "group/billing", "topic-full");
        await UntilStoredAsync(hub, "111111", Oslo);

        // A further sweep shows that the topic has been told, too.
        await PublishAsync(hub, "100000", "control");
        await UntilStoredAsync(hub, "0000", "control");
        await PublishAsync(site, "222222", FleetTopics.OwnSite);
        await UntilHeldAsync(site, "owner");
        await PublishAsync(site, "3", FleetTopics.OwnSite);
        Assert.Equal("111111", await ReadAsync(hub, Oslo));

        List<char> handled = [];
        await Cluster.UntilAsync(
            async () =>
            {
                await RunGroupAsync(hub, "billing", Oslo, handled);
                await UntilReleasedAsync(hub);
                await site.SyncAsync(null, default);
                return handled.Count == 13;
            },
            () => string.Concat(handled));
        Assert.Equal("1111112222223", string.Concat(handled.Order()));
    }

    private Task<GossipNode> StartAsync(
        string name, GossipRetentionOptions retention, params GossipNode[] peers) =>
        Nodes.StartAsync(
            name,
            options => options with
            {
                Retention = retention,
                Topics = [Topic],
                Times = options.Times with { CatchUpTimeout = TimeSpan.FromSeconds(1) },
            },
            peers);

    private async Task<(GossipNode Hub, GossipNode Site)> StartFleetAsync(
        GossipRetentionOptions onHub, GossipRetentionOptions? onSite = null)
    {
        var hub = await _fleet.StartHubAsync(options => options with { Retention = onHub });
        var site = await _fleet.StartSiteAsync(
            "site", options => options with { Retention = onSite ?? new() });
        await hub.Fleet.AddAsync("oslo", [$"{site.Did}"]);
        await UntilStoredAsync(site, "", FleetTopics.OwnSite);
        return (hub, site);
    }
}
