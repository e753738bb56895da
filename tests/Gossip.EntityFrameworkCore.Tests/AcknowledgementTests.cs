using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>Checks the rows that are published, and whose deletion waits for a peer.</summary>
[Slow]
[Row("G28")]
public sealed class AcknowledgementTests(PostgresServer server) : DatabaseTests(server)
{
    private static readonly DbOutboxOptions WithPeer = FastPolling with
    {
        Acks = Acks.Peers(1),
        HandoverTimeout = Timeout.InfiniteTimeSpan,
    };

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task An_instance_alone_publishes_each_row_once_and_keeps_it_for_a_peer(
        Provider provider)
    {
        // The first wait for a peer outlasts this window, so every retry comes after it.
        var second = TimeSpan.FromSeconds(1);
        var settings = new GossipOptions { Retention = new() { MessageIdWindow = second } };
        await using var shop = await CreateShopAsync(provider);
        var app = shop.Add(WithPeer with { StuckAfter = second }, settings: settings);
        string[] texts = [.. Enumerable.Range(0, 2100).Select(i => $"{i}")];
        await using var db = app.Open();
        Array.ForEach(texts, text => db.Publish("orders", text, SameKey));
        await db.SaveChangesAsync();

        await app.StartAsync();
        await app.ReadAsync<string>(texts.Length);
        await app.SaveAsync("last", SameKey);

        await WaitForHealthAsync(app, "^Degraded.* 2101 row.* are published.*acks-missing.*peers");
        Assert.Single(app.Log.With("keeps the rows"));
        var peer = shop.Add(settings: settings);
        await peer.ConnectAsync(app);
        await shop.WaitForRowsAsync(0);
        await app.DisposeAsync();
        await AssertPublishedAsync(peer, [.. texts, "last"]);
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task A_replacement_repeats_the_rows_in_order_without_waiting(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var lost = shop.Add(WithPeer);
        await lost.SaveAsync("has failed before", SameKey);
        await using var db = shop.Open();
        await db.Outbox.ExecuteUpdateAsync(set =>
            set.SetProperty(row => row.Failures, 1).SetProperty(row => row.NotBefore, 1));
        await lost.SaveAsync("behind it", SameKey);
        await lost.StartAsync();
        await WaitForMarksAsync(shop, 2);
        await lost.DisposeAsync();

        var next = shop.Add(WithPeer);
        await next.SaveAsync("new", SameKey);
        await next.StartAsync();

        await AssertPublishedAsync(next, "has failed before", "behind it", "new");
    }

    [Theory, On(Provider.Sqlite)]
    public async Task A_repeated_value_does_not_replace_a_later_one(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var first = shop.Add(FastPolling);
        var withoutDisk = shop.Add(onDisk: false);
        await withoutDisk.ConnectAsync(first);
        await using var db = first.Open();
        db.PutLatest("orders", "apple", "old", new() { Acks = Acks.Peers(1) });
        db.PutLatest("orders", "apple", "new");
        await db.SaveChangesAsync();
        await first.StartAsync();
        await WaitForMarksAsync(shop, 1);
        await shop.WaitForRowsAsync(1);
        await withoutDisk.ReadAsync<string>(2);
        await first.DisposeAsync();

        var next = await shop.StartAsync(FastPolling with { HandoverTimeout = TimeSpan.Zero });
        await next.ReadAsync<string>(1);
        await next.ConnectAsync(withoutDisk);
        await Cluster.CompareAsync(next.Node, 1);

        await next.ReadAsync<string>(2);
        var values = await next.Node.OpenLatestAsync<string>("orders");
        Assert.Equal("new", (await values.GetAsync("apple"))?.Value);
    }

    [Theory, On(Provider.Sqlite)]
    public async Task The_acks_of_the_relay_apply_to_a_row_that_asks_for_none(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        await shop.Add().SaveAsync("from a job");

        await shop.StartAsync(WithPeer);

        await WaitForMarksAsync(shop, 1);
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    [Row("G57")]
    public async Task A_row_stays_until_the_connected_instance_has_its_message(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        await using var disk = await StallingStore.OpenAsync(shop.PathOf("disk"));
        var (app, peer) = await StartBesideAsync(shop, disk, FastPolling);

        // Neither instance has joined the second topic yet.
        await app.SaveAsync("first", SameKey);
        await app.SaveAsync("new", topic: "refunds");
        await WaitForMarksAsync(shop, 2);
        await app.SaveAsync("second", SameKey);
        await WaitForMarksAsync(shop, 3);
        await app.ReadAsync<string>(2);

        disk.Release();
        await shop.WaitForRowsAsync(0);
        await app.DisposeAsync();
        await AssertPublishedAsync(peer, "first", "second");
        Assert.Equal("new", Assert.Single(await peer.ReadAsync<string>(1, "refunds")).Value);
        await peer.DisposeAsync();
    }

    [Theory, On(Provider.Sqlite)]
    [Row("G57")]
    public async Task A_row_is_deleted_when_its_peer_is_gone_unless_it_demands_one(
        Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        await using var disk = await StallingStore.OpenAsync(shop.PathOf("disk"));
        var (app, peer) = await StartBesideAsync(shop, disk, FastPolling);
        await app.SaveAsync("ordinary");
        await app.SaveAsync("demanding", new() { Acks = Acks.Peers(1) });
        await WaitForMarksAsync(shop, 2);

        var stopping = peer.DisposeAsync();
        await Cluster.UntilAsync(
            () => Task.FromResult(app.Node.Status().PeersConnected == 0), () => "It stays.");
        disk.Release();
        await stopping;

        await shop.WaitForRowsAsync(1);
        await using var db = shop.Open();
        Assert.Equal(1, (await db.Outbox.SingleAsync()).Peers);
        await AssertPublishedAsync(app, "ordinary", "demanding");
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    [Row("G57")]
    public async Task No_row_waits_with_local_acks_or_in_a_shared_database(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        await using var disk = await StallingStore.OpenAsync(shop.PathOf("disk"));
        var (app, peer) = provider == Provider.Postgres
            ? await StartBesideAsync(shop, disk, FastPolling, shop.Connection)
            : await StartBesideAsync(shop, disk, FastPolling with { Acks = Acks.Local });

        await app.SaveAsync("first");

        await shop.WaitForRowsAsync(0);
        disk.Release();
        await peer.DisposeAsync();
    }

    /// <summary>Starts an instance beside one that has this disk, and that relays no rows.
    /// </summary>
    private static async Task<(ShopInstance App, ShopInstance Peer)> StartBesideAsync(
        Shop shop, StallingStore disk, DbOutboxOptions outbox, string? sharedDatabase = null)
    {
        var settings = new GossipOptions
        {
            MemberSecret = "c2VydmljZXMgc2hhcmUgdGhpcyBzZWNyZXQ=",
            Times = RigDefaults.Times with { CatchUpTimeout = TimeSpan.FromMinutes(10) },
        };
        var peer = shop.Add(settings: settings, parts: new() { Store = disk });
        var app = shop.Add(
            outbox, onDisk: sharedDatabase is null,
            settings: settings with
            {
                SharedDatabase = sharedDatabase,
                Bootstrap = [peer.Node.Address!],
            });
        await app.StartAsync();
        await Cluster.UntilAsync(
            () => Task.FromResult(NodePeers.CanAcknowledge(app.Node, "orders")),
            () => "No peer counts as a copy.");
        return (app, peer);
    }

    private static async Task WaitForMarksAsync(Shop shop, int count)
    {
        await using var db = shop.Open();
        var marked = db.Outbox.Where(row => row.LastError!.StartsWith("acks-missing"));
        await Cluster.UntilAsync(
            async () => await marked.CountAsync(row => row.Failures == 0) == count,
            () => $"{marked.Count()} rows wait for a peer instead of {count}.");
    }
}
