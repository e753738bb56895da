using System.Net;
using System.Net.Sockets;
using Gossip.Actors;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests;
using Gossip.Tests.Storage;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore.Tests;

[Slow]
[Row("G28")]
public sealed class HandoverTests(PostgresServer server) : DatabaseTests(server)
{
    private const string Waiting = "^Degraded.*another instance has published";

    /// <summary>With these options, a test fails if it depends on the timeout.</summary>
    private static readonly DbOutboxOptions Patient =
        FastPolling with { HandoverTimeout = TimeSpan.FromHours(1) };

    private static readonly DbOutboxOptions Strict =
        FastPolling with { HandoverTimeout = Timeout.InfiniteTimeSpan };

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task An_instance_waits_for_the_messages_of_the_previous_one(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var witness = await PublishBeforeWitnessAsync(shop);

        var next = await shop.StartAsync(Strict);
        await next.SaveAsync("2", SameKey);
        await WaitForHealthAsync(next, Waiting);
        await next.ConnectAsync(witness);

        await AssertPublishedAsync(next, "1", "2");
    }

    [Theory, On(Provider.Postgres)]
    [Row("G43")]
    public async Task Rows_follow_what_a_stopped_application_left_in_their_topic(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var job = await AddSeated("job").StartAsync();
        await job.Node.PublishAsync("sales", "1");
        await job.DisposeAsync();
        var service = await AddSeated("service").StartAsync();
        Assert.Null(service.Node.Find(new("sales")));

        await service.SaveAsync("2", topic: "sales");

        await shop.WaitForRowsAsync(0);
        var sales = await service.ReadAsync<string>(2, "sales");
        Assert.Equal(["1", "2"], sales.Select(message => message.Value));

        // Other databases order the messages by their clocks.
        Assert.Equal(
            CausalOrder.Before, await service.Node.CompareAsync("sales", sales[0].Id, sales[1].Id));

        ShopInstance AddSeated(string name) => shop.Add(
            FastPolling, onDisk: false,
            settings: new()
            {
                SharedDatabase = shop.Connection,
                ApplicationName = name,
                Times = new() { CatchUpTimeout = TimeSpan.FromMinutes(10) },
            });
    }

    [Theory, On(Provider.Sqlite)]
    public async Task All_topics_share_one_wait_for_a_killed_instance(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var killed = await shop.StartAsync();
        await killed.SaveAsync("1", SameKey);
        await killed.SaveAsync("1", topic: "audit");
        await shop.WaitForRowsAsync(0);
        await killed.DisposeAsync();

        // A killed process would not have noted its stop.
        await using var db = shop.Open();
        await db.Set<OutboxTopic>()
            .ExecuteUpdateAsync(set => set.SetProperty(row => row.Owner, (string?)null));
        var clock = new ShiftedClock();
        var next = await shop.StartAsync(Patient, clock.AddTo);
        await next.SaveAsync("2", SameKey);
        await WaitForHealthAsync(next, Waiting);
        clock.Skip(Patient.HandoverTimeout);
        await shop.WaitForRowsAsync(0);
        await next.SaveAsync("3", SameKey);
        await next.SaveAsync("2", topic: "audit");

        await shop.WaitForRowsAsync(0);
        await AssertPublishedAsync(next, "2", "3");
        Assert.Equal(2, next.Log.With("HandoverTimeout").Length);
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task A_replacement_does_not_wait_for_an_instance_that_has_stopped(
        Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var stopped = await shop.StartAsync();
        await stopped.SaveAsync("1", SameKey);
        await shop.WaitForRowsAsync(0);
        await stopped.DisposeAsync();

        var next = await shop.StartAsync(Patient with { LeaseDuration = TimeSpan.FromHours(1) });
        await next.SaveAsync("2", SameKey);

        await AssertPublishedAsync(next, "2");
        Assert.Single(next.Log.With("an instance that has stopped"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_instance_waits_for_a_stopped_peer_only_if_that_has_a_disk(bool onDisk)
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var stopped = await shop.Add(onDisk: onDisk).StartAsync();
        var brief = new GossipTimeoutOptions { CatchUpTimeout = TimeSpan.FromSeconds(1) };

        // With another name, it does not copy the topic, and so lacks the first message.
        var next = shop.Add(Patient, settings: new() { Times = brief, ApplicationName = "next" });
        await next.ConnectAsync(stopped);
        await stopped.SaveAsync("1", topic: "audit");
        await shop.WaitForRowsAsync(0);
        await stopped.DisposeAsync();

        await next.StartAsync();
        await next.SaveAsync("2", topic: "audit");

        await (onDisk ? WaitForHealthAsync(next, Waiting) : shop.WaitForRowsAsync(0));
    }

    [Theory, On(Provider.Sqlite)]
    public async Task A_replacement_first_looks_for_the_messages_at_its_peers(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var witness = await PublishBeforeWitnessAsync(shop);
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var searching = new GossipOptions
        {
            Bootstrap = [$"{silent.LocalEndpoint}"],
            Times = new() { CatchUpTimeout = TimeSpan.FromMinutes(10) },
        };

        var next = await shop.Add(Patient, settings: searching).StartAsync();
        await next.SaveAsync("2", SameKey);
        await WaitForHealthAsync(next, Waiting);
        await next.ConnectAsync(witness);

        await AssertPublishedAsync(next, "1", "2");
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task A_relay_that_freezes_past_its_lease_neither_repeats_nor_reorders(
        Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var publisher = new FreezingPublisher(publishesFirst: provider == Provider.Sqlite);
        var frozen = await shop.StartAsync(Strict, publisher.AddTo);
        await frozen.SaveAsync("1", SameKey);
        await publisher.Frozen.Task;

        // By the other instance's clock, the row and the lease lie in the future.
        var other = await shop.StartAsync(
            Strict with { LeaseDuration = TimeSpan.FromMilliseconds(200) },
            new ShiftedClock { Shift = TimeSpan.FromMinutes(-4) }.AddTo);
        await other.SaveAsync("2", SameKey);
        await shop.WaitForRowsAsync(0);
        publisher.Thawed.SetResult();
        await frozen.ReadAsync<string>(1);
        await frozen.SaveAsync("3", SameKey);
        await shop.WaitForRowsAsync(0);

        await frozen.ConnectAsync(other);
        await AssertPublishedAsync(frozen, "1", "2", "3");
    }

    /// <summary>Rows that another instance has left must be repeated in one call.</summary>
    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task Large_messages_do_not_shorten_the_next_batch(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var publisher = new FreezingPublisher(publishesFirst: true);
        publisher.Thawed.SetResult();
        var app = shop.Add(FastPolling, publisher.AddTo);
        await using var db = app.Open();
        for (var i = 0; i < 132; i++)
        {
            db.Publish("orders", new string('x', i < 32 ? 128 << 10 : 1));
        }

        await db.SaveChangesAsync();
        await app.StartAsync();

        await shop.WaitForRowsAsync(0);
        Assert.Equal([32, 100], publisher.BatchSizes);
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task Idle_instances_take_turns_without_polling(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        ShopInstance[] apps = [await shop.StartAsync(NoPolling), await shop.StartAsync(NoPolling)];
        await apps[0].ConnectAsync(apps[1]);
        string[] texts = [.. Enumerable.Range(0, 20).Select(i => $"{i}")];
        foreach (var (i, text) in texts.Index())
        {
            await apps[i % 2].SaveAsync(text, SameKey);
            await shop.WaitForRowsAsync(0);
        }

        await AssertPublishedAsync(apps[0], texts);
    }

    /// <summary>Returns a node that has the message "1" of an instance that has stopped.</summary>
    private static async Task<ShopInstance> PublishBeforeWitnessAsync(Shop shop)
    {
        var previous = await shop.StartAsync(Strict);
        await previous.SaveAsync("1", SameKey);
        await shop.WaitForRowsAsync(0);
        var witness = shop.Add();
        await witness.ConnectAsync(previous);
        await witness.ReadAsync<string>(1);
        await previous.DisposeAsync();
        return witness;
    }
}
