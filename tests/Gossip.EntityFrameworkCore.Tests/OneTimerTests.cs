using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests;
using Gossip.Tests.Storage;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>One delay key names one timer, whether a row or the node keeps it.</summary>
[Slow]
[Row("G54")]
public sealed class OneTimerTests(PostgresServer server) : DatabaseTests(server)
{
    private static readonly TopicRef Orders = TopicRef.Public(new("orders"));

    private static readonly PublishOptions Tomorrow =
        new() { Delay = TimeSpan.FromDays(1), DelayKey = "unpaid/17" };

    private static readonly PublishOptions Overdue =
        Tomorrow with { Delay = TimeSpan.FromTicks(1) };

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task The_publisher_lists_and_cancels_a_row(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = await shop.StartAsync(FastPolling);
        await app.SaveAsync("by key", Tomorrow);
        await app.SaveAsync("by id", Tomorrow with { DelayKey = null, MessageId = "id" });
        Assert.Equal(["row id", "row unpaid/17"], await ListAsync(app));

        Assert.True(await app.Node.CancelDelayedAsync("orders", "unpaid/17"));
        Assert.True(await app.Node.CancelDelayedAsync("orders", "id"));

        Assert.False(await app.Node.CancelDelayedAsync("orders", "id"));
        Assert.Empty(await ListAsync(app));
        await shop.WaitForRowsAsync(0);
        await app.SaveAsync("set again", Overdue);
        await AssertPublishedAsync(app, "set again");
        Assert.DoesNotContain("gossip-version", (await app.ReadAsync<string>(1))[0].Headers.Keys);
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task The_context_cancels_and_replaces_a_timer_of_the_publisher(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = await shop.StartAsync(FastPolling);
        await app.Node.PublishAsync("orders", "canceled", Tomorrow);
        await app.Node.PublishAsync("orders", "replaced", Tomorrow with { DelayKey = "other" });
        await using var db = app.Open();

        db.CancelDelayed("orders", "unpaid/17");
        db.Publish("orders", "instead", Overdue with { DelayKey = "other" });
        await db.SaveChangesAsync();

        await AssertPublishedAsync(app, "instead");
        await shop.WaitForRowsAsync(0);
        Assert.Empty(await ListAsync(app));
    }

    [Fact]
    public async Task The_later_call_wins_although_no_relay_ran_in_between()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var app = shop.Add(FastPolling);
        await using var db = app.Open();
        await app.SaveAsync("canceled", Overdue);
        await app.Node.CancelDelayedAsync("orders", "unpaid/17");
        await app.SaveAsync("replaced", Overdue with { DelayKey = "replaced" });
        await app.Node.PublishAsync("orders", "waits", Tomorrow with { DelayKey = "replaced" });
        db.CancelDelayed("orders", "set later");
        await db.SaveChangesAsync();
        await app.Node.PublishAsync("orders", "waits", Tomorrow with { DelayKey = "set later" });

        await app.StartAsync();

        await shop.WaitForRowsAsync(0);
        await app.SaveAsync("first");
        await AssertPublishedAsync(app, "first");
        Assert.Equal(["node replaced", "node set later"], await ListAsync(app));
    }

    [Fact]
    public async Task The_rows_of_one_outbox_follow_their_commits_and_not_their_calls()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var app = await shop.StartAsync(FastPolling);
        await using var slow = app.Open();
        await using var quick = app.Open();
        slow.Publish("orders", "committed last", Overdue);
        quick.CancelDelayed("orders", "unpaid/17");
        await quick.SaveChangesAsync();
        await shop.WaitForRowsAsync(0);

        await slow.SaveChangesAsync();

        await shop.WaitForRowsAsync(0);
        await AssertPublishedAsync(app, "committed last");
    }

    [Fact]
    public async Task A_row_does_not_give_way_to_its_own_deletion_when_the_database_has_moved()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var app = shop.Add(FastPolling);
        await app.SaveAsync("reminder", Overdue);
        var row = Assert.Single(await app.Node.DelayedMessages.ListRowsAsync(Orders, default));
        await app.Node.DelayedMessages.SupersedeAsync(
            Orders, "at its former address", new() { [row.Name] = row.Version!.Value }, default);

        await app.StartAsync();

        await shop.WaitForRowsAsync(0);
        await app.SaveAsync("later");
        await AssertPublishedAsync(app, "reminder", "later");
    }

    [Theory, On(Provider.Postgres)]
    public async Task The_publisher_cancels_its_timer_while_the_database_is_down(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = await shop.StartAsync();
        await app.Node.PublishAsync("orders", "reminder", Tomorrow);

        await shop.InterruptDatabaseAsync(
            async () => Assert.True(await app.Node.CancelDelayedAsync("orders", "unpaid/17")));

        Assert.Empty(await ListAsync(app));
    }

    [Fact]
    public async Task Another_service_cancels_a_row_through_its_own_outbox()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        await using var billing = await CreateShopAsync(Provider.Sqlite);
        var (app, other) = (await shop.StartAsync(FastPolling), await billing.StartAsync());
        await app.ConnectAsync(other);
        await app.SaveAsync("reminder", Tomorrow);
        await using var db = other.Open();

        db.CancelDelayed("orders", "unpaid/17");
        await db.SaveChangesAsync();

        await shop.WaitForRowsAsync(0);
        await app.SaveAsync("first");
        await AssertPublishedAsync(app, "first");
    }

    [Fact]
    public async Task A_row_without_a_version_as_of_the_last_release_can_be_canceled()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var app = await shop.StartAsync(FastPolling);
        var yesterday = TimeProvider.System.GetUtcNow().AddDays(-1);
        var id = Guid.CreateVersion7(yesterday);
        await using var db = shop.Open();
        db.Outbox.Add(new()
        {
            Topic = "orders",
            MessageId = "unpaid/17",
            DueAt = yesterday.AddDays(2).ToUnixTimeMilliseconds(),
            NotBefore = yesterday.AddDays(2).ToUnixTimeMilliseconds(),
            Headers = $$"""[{"message-id":"{{id:N}}"},{"Replaces":true}]""",
            Data = [],
        });
        await db.SaveChangesAsync();

        Assert.True(await app.Node.CancelDelayedAsync("orders", "unpaid/17"));

        await shop.WaitForRowsAsync(0);
    }

    [Fact]
    public async Task Inside_the_inbox_a_cancellation_counts_only_if_its_attempt_commits()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var app = shop.Add();
        await app.Node.PublishAsync("orders", "reminder", Tomorrow);
        await using var db = app.Open();
        var paid = new Message<string>("paid") { Id = "1" };

        await Assert.ThrowsAsync<IOException>(() => db.HandleOnceAsync("billing", paid, async () =>
        {
            Assert.True(await app.Node.CancelDelayedAsync("orders", "unpaid/17"));
            throw new IOException();
        }));
        Assert.Equal(["node unpaid/17"], await ListAsync(app));
        await db.HandleOnceAsync("billing", paid, async () =>
        {
            Assert.True(await app.Node.CancelDelayedAsync("orders", "unpaid/17"));
            Assert.False(await app.Node.CancelDelayedAsync("orders", "unpaid/17"));
            var thanks = await app.Node.PublishAsync(
                "orders", "thanks", Tomorrow with { DelayKey = null });
            Assert.True(await app.Node.CancelDelayedAsync("orders", thanks.Id));
        });

        // The relay has not started, so the commit itself has stopped the node's timer.
        Assert.Empty(await ListAsync(app));
        await app.StartAsync();
        await shop.WaitForRowsAsync(0);
    }

    [Fact]
    public async Task An_infinite_delay_is_refused()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        await using var db = shop.Add().Open();

        foreach (var never in new[] { Timeout.InfiniteTimeSpan, TimeSpan.MaxValue })
        {
            var refusal = Assert.Throws<GossipException>(
                () => db.Publish("orders", "never", new() { Delay = never }));
            Assert.Equal(GossipErrorCodes.DelayInvalid, refusal.Code);
        }
    }

    private static async Task<string[]> ListAsync(ShopInstance app)
    {
        var rows = await app.Node.DelayedMessages.ListRowsAsync(Orders, default);
        var schedules = await app.Node.DelayedMessages.ListAsync(Orders, null, 100, default);
        return
        [
            .. schedules.Select(schedule => $"node {schedule.Name}"),
            .. rows.Where(row => row.DueAt is not null).Select(row => $"row {row.Name}").Order(),
        ];
    }
}
