using Gossip.Actors;
using Gossip.Tests;
using Gossip.Tests.Storage;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>Checks the rows that replace or cancel delayed ones, and those of latest values.
/// </summary>
[Slow]
[Row("G28")]
public sealed class TimerAndValueTests(PostgresServer server) : DatabaseTests(server)
{
    private static readonly PublishOptions Tomorrow = new() { Delay = TimeSpan.FromDays(1) };
    private static readonly PublishOptions Overdue = new() { Delay = TimeSpan.FromTicks(1) };

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task A_key_keeps_one_row_and_can_be_used_again(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = await shop.StartAsync(FastPolling);
        for (var i = 0; i < 5; i++)
        {
            await app.SaveAsync($"reset {i}", Tomorrow with { DelayKey = "s1" });
        }

        await using var db = app.Open();
        await db.Database.BeginTransactionAsync();
        db.CancelDelayed("orders", "s1");
        await db.SaveChangesAsync();
        await db.Database.RollbackTransactionAsync();
        await app.SaveAsync("now");
        await shop.WaitForRowsAsync(1);
        Assert.Equal("reset 4"u8.ToArray(), (await db.Outbox.SingleAsync()).Data);

        for (var i = 0; i < 2; i++)
        {
            await app.SaveAsync("silent", Overdue with { DelayKey = "s1" });
            await shop.WaitForRowsAsync(0);
        }

        await AssertPublishedAsync(app, "now", "silent", "silent");
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task A_cancellation_wins_although_its_message_became_due_without_a_relay(
        Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = shop.Add(FastPolling);
        await app.SaveAsync("by key", Overdue with { DelayKey = "key" });
        await app.SaveAsync("by id", Overdue with { MessageId = "id" });
        await app.SaveAsync("not delayed", new() { MessageId = "key" });
        await using var db = app.Open();
        db.CancelDelayed("orders", "key");
        db.CancelDelayed("orders", "id");
        db.Publish("orders", "set again", Overdue with { DelayKey = "id" });
        await db.SaveChangesAsync();

        await app.StartAsync();

        await shop.WaitForRowsAsync(0);
        await AssertPublishedAsync(app, "not delayed", "set again");
    }

    [Theory, On(Provider.Sqlite)]
    public async Task A_reused_id_causes_a_warning_and_holds_up_no_ordinary_row(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = await shop.StartAsync(FastPolling);
        var reminder = Overdue with { MessageId = "s1", PartitionKey = "key" };
        await app.SaveAsync("silent", reminder);
        await shop.WaitForRowsAsync(0);
        await app.SaveAsync("silent", reminder);
        await shop.WaitForRowsAsync(0);
        await app.SaveAsync("other content", reminder);
        await WaitForHealthAsync(app, "^Degraded.*message-id-conflict");

        await app.SaveAsync("ordinary", SameKey);

        await AssertPublishedAsync(app, "silent", "ordinary");
        Assert.Single(app.Log.With("use a DelayKey"));
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task Latest_values_follow_the_transactions_of_two_instances(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var first = await shop.StartAsync(NoPolling);
        var behind = new ShiftedClock { Shift = TimeSpan.FromSeconds(-20) };
        var second = await shop.StartAsync(NoPolling, behind.AddTo);
        await second.ConnectAsync(first);
        await using var one = first.Open();
        await using var other = second.Open();

        one.PutLatest("prices", "apple", "1.20");
        one.PutLatest("prices", "pear", "0.90");
        await one.SaveChangesAsync();
        await shop.WaitForRowsAsync(0);
        other.PutLatest("prices", "apple", "1.30");
        other.DeleteLatest("prices", "pear");
        await other.SaveChangesAsync();
        await shop.WaitForRowsAsync(0);

        await second.ReadAsync<string>(4, "prices");
        var values = await (await second.Node.OpenLatestAsync<string>("prices")).ListAsync();
        Assert.Equal([("apple", "1.30")], values.Select(value => (value.Key, value.Value)));
        Assert.Throws<GossipException>(() => one.PutLatest("prices", "", "no key"));
    }

    [Fact, Row("G54")]
    public async Task A_value_for_a_topic_of_events_waits_without_holding_up_the_events()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var app = await shop.StartAsync(FastPolling);
        await app.Node.PublishAsync("orders", "first");
        await using var db = app.Open();

        db.PutLatest("orders", "apple", "1.20");
        db.Publish("orders", "second");
        await db.SaveChangesAsync();

        await AssertPublishedAsync(app, "first", "second");
        await shop.WaitForRowsAsync(1);
        var values = await app.Node
            .OpenLatestAsync<string>("orders", new() { AllowMessagesWithoutKey = true });
        await shop.WaitForRowsAsync(0);
        Assert.Equal("1.20", (await values.GetAsync("apple"))?.Value);
    }
}
