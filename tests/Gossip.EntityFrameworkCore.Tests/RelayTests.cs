using System.Diagnostics.Metrics;
using Gossip.Actors;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.EntityFrameworkCore.Tests;

[Slow]
[Row("G28")]
public sealed class RelayTests(PostgresServer server) : DatabaseTests(server)
{
    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task A_failing_row_holds_up_only_its_key_and_is_reported(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = await shop.StartAsync(FastPolling);
        await app.Node.PublishAsync("orders", "direct", new() { MessageId = "taken" });
        string[] behind = [.. Enumerable.Range(0, 2500).Select(i => $"{i}")];
        await using var db = app.Open();
        db.Publish("orders", "before", SameKey);
        db.Publish("orders", "conflict", SameKey with { MessageId = "taken" });
        Array.ForEach(behind, text => db.Publish("orders", text, SameKey));
        db.Publish("orders", "other key", new() { PartitionKey = "other" });
        db.Publish("orders", "no key");
        await db.SaveChangesAsync();

        await WaitForHealthAsync(app, "^Degraded.* 2501.*Row \\d+ .*'taken'.*message-id-conflict");
        Assert.Equal((2501, 1), (ReadMetric(app, "backlog"), ReadMetric(app, "failing")));
        Assert.InRange(ReadMetric(app, "age.seconds"), 1, 600);
        Assert.Single(app.Log.With("will retry 1 row"));

        await db.Outbox.Where(row => row.MessageId == "taken").ExecuteDeleteAsync();
        await AssertPublishedAsync(app, ["direct", "before", "other key", "no key", .. behind]);
        await WaitForHealthAsync(app, "^Healthy: Waiting rows: 0");
    }

    [Theory, On(Provider.Sqlite)]
    [Row("G55")]
    public async Task A_flood_of_other_publishes_does_not_hold_up_the_relay(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = await shop.StartAsync(FastPolling);
        app.Node.PublishBudget.BytesMax = 0;
        using var flood = app.Node.PublishBudget.ReserveAhead(new("flood"), () => 0, default);
        await Assert.ThrowsAsync<GossipException>(() => app.Node.PublishAsync("orders", "direct"));

        await app.SaveAsync("saved", SameKey);

        Assert.Equal("saved", Assert.Single(await app.ReadAsync<string>(1)).Value);
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task A_backlog_does_not_keep_a_failed_row_from_its_retry(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = shop.Add(FastPolling);
        await app.SaveAsync("retried", SameKey);
        await using var db = app.Open();
        await db.Outbox.ExecuteUpdateAsync(set =>
            set.SetProperty(row => row.Failures, 1).SetProperty(row => row.NotBefore, 1));
        string[] backlog = [.. Enumerable.Range(0, 2100).Select(i => $"{i}")];
        Array.ForEach(backlog, text => db.Publish("orders", text));
        await db.SaveChangesAsync();

        await AssertPublishedAsync(
            await app.StartAsync(), [.. backlog[..2000], "retried", .. backlog[2000..]]);
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task A_delayed_row_waits_without_holding_up_its_key(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = await shop.StartAsync(FastPolling);
        var start = TimeProvider.System.GetUtcNow().AddSeconds(-1);
        var hour = TimeSpan.FromHours(1);
        await app.SaveAsync("later", SameKey with { Delay = 2 * hour, TimeToLive = hour });
        await app.SaveAsync("now", SameKey);
        await AssertPublishedAsync(app, "now");
        await Cluster.UntilAsync(
            () => Task.FromResult((ReadMetric(app, "delayed"), ReadMetric(app, "published"))
                == (1, 1)),
            () => "The metrics do not count both rows.");

        // A test cannot move the clock of a database server.
        await using var db = app.Open();
        await db.Set<OutboxMessage>().Where(row => row.NotBefore > 0)
            .ExecuteUpdateAsync(row => row.SetProperty(r => r.NotBefore, 1));
        var message = (await app.ReadAsync<string>(3))[2];
        Assert.Equal("later", message.Value);
        Assert.InRange(message.ExpiresAt!.Value, start + (3 * hour), start + (4 * hour));
    }

    [Theory, On(Provider.Postgres)]
    [Row("G34")]
    public async Task An_instance_whose_clock_is_ahead_follows_the_database(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var right = shop.Add();
        await using var db = right.Open();
        await db.HandleOnceAsync("billing", new Message<string>("a") { Id = "1" }, () => { });
        await right.SaveAsync("later", new() { Delay = TimeSpan.FromDays(30) });
        await right.SaveAsync("now");
        var clock = new ShiftedClock { Shift = TimeSpan.FromDays(400) };

        var app = await shop.StartAsync(FastPolling with { ComparesAnyClock = true }, clock.AddTo);

        await WaitForHealthAsync(app, "^Degraded.*ahead of that of its database");
        await shop.WaitForRowsAsync(1);
        await AssertPublishedAsync(app, "now");
        Assert.Equal(1, await db.Set<InboxRecord>().CountAsync());
    }

    [Theory, On(Provider.Sqlite)]
    public async Task A_site_that_is_not_enrolled_is_told_so(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var site = GossipOptions.Site with { JoinOffersFrom = [shop.Add().Node.Did] };
        var strict = FastPolling with { HandoverTimeout = Timeout.InfiniteTimeSpan };
        var app = await shop.Add(strict, settings: site).StartAsync();
        await using var db = app.Open();
        db.Publish(FleetTopics.OwnSite, "sale");
        await db.SaveChangesAsync();

        await WaitForHealthAsync(app, "^Degraded.*policy-missing.*gossip fleet add");
    }

    [Theory, On(Provider.Sqlite)]
    public async Task A_relay_that_hangs_is_reported(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var publisher = new FreezingPublisher(publishesFirst: false);
        var app = await shop.StartAsync(
            FastPolling with { StuckAfter = TimeSpan.FromSeconds(1) }, publisher.AddTo);
        await app.SaveAsync("stuck");

        await WaitForHealthAsync(app, "^Degraded.*The oldest row has waited(?!.*peers)");

        publisher.Thawed.SetResult();
        await WaitForHealthAsync(app, "^Healthy");
    }

    [Theory, On(Provider.Sqlite)]
    public async Task Rows_wait_until_their_topic_is_writable(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = await shop.StartAsync(FastPolling);
        var owner = shop.Add();
        var topic = await owner.Node.Policies.CreateAsync("site", new());
        await owner.Node.Policies.InviteAsync(topic.Name, app.Node.Did, new());
        await using var db = app.Open();
        db.Publish($"{topic}", "offline");
        db.Publish("orders", "public");
        await db.SaveChangesAsync();
        await WaitForHealthAsync(app, "^Degraded.*site@.*policy-missing");
        await AssertPublishedAsync(app, "public");

        await app.ConnectAsync(owner);
        Assert.Equal("offline", (await owner.ReadAsync<string>(1, $"{topic}"))[0].Value);
        await WaitForHealthAsync(app, "^Healthy");
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task The_relay_waits_for_its_migration(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        await using var db = shop.Open();
        await db.Database.ExecuteSqlRawAsync("ALTER TABLE \"GossipOutbox\" RENAME TO absent");
        var app = await shop.StartAsync(FastPolling);
        await WaitForHealthAsync(app, "^Degraded.*cannot read its table.*GossipOutbox");

        await db.Database.ExecuteSqlRawAsync("ALTER TABLE absent RENAME TO \"GossipOutbox\"");
        await shop.Add().SaveAsync("from a process without a relay");
        await AssertPublishedAsync(app, "from a process without a relay");
        await WaitForHealthAsync(app, "^Healthy");

        // ASP.NET Core logs the result of each health check.
        Assert.Single(
            app.Log.With("cannot read its table"),
            line => !line.StartsWith("Health check", StringComparison.Ordinal));
    }

    [Theory, On(Provider.Sqlite)]
    public async Task The_health_check_does_not_need_the_node(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = shop.Add(services: services => services.AddSingleton<GossipNode>(
            _ => throw new InvalidOperationException("This would wait for the node's start.")));

        await WaitForHealthAsync(app, "^Healthy");
    }

    [Theory, On(Provider.Sqlite)]
    public async Task A_published_row_does_not_become_stuck_between_polls(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        await shop.Add().SaveAsync("found by the first poll");
        var clock = new ShiftedClock();
        var hour = TimeSpan.FromHours(1);
        var app = await shop.StartAsync(NoPolling with { StuckAfter = hour }, clock.AddTo);
        await shop.WaitForRowsAsync(0);

        clock.Skip(2 * hour);

        await WaitForHealthAsync(app, "^Healthy");
    }

    private static long ReadMetric(ShopInstance app, string name)
    {
        var result = -1L;
        var node = app.Node;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Scope == node && instrument.Name == $"gossip.outbox.{name}")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => result = value);
        listener.Start();
        listener.RecordObservableInstruments();
        return result;
    }
}
