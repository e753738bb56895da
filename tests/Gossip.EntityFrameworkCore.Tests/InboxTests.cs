using Gossip.Actors;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore.Tests;

[Slow]
[Row("G28")]
public sealed class InboxTests(PostgresServer server) : DatabaseTests(server)
{
    private static readonly Message<string> Placed = new("placed") { Id = "1" };

    [Fact]
    public async Task A_handler_that_returns_a_value_task_is_awaited()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        await using var db = shop.Add().Open();
        var failure = new IOException();

        await Assert.ThrowsAsync<IOException>(
            () => db.HandleOnceAsync("billing", Placed, () => ValueTask.FromException(failure)));
        await Assert.ThrowsAsync<IOException>(() => db.HandleOnceAsync(
            "billing", Placed, () => ValueTask.FromException<int>(failure)));
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task A_failure_leaves_nothing_and_a_repeat_does_nothing(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = await shop.StartAsync(NoPolling);
        await using var db = app.Open();
        await Assert.ThrowsAsync<DbUpdateException>(
            () => db.HandleOnceAsync("billing", Placed, async () =>
            {
                Bill(db);
                await db.SaveChangesAsync();
                db.AddRange(new Order(), new Order());
            }));

        Assert.True(await db.HandleOnceAsync("billing", Placed, () => Bill(db)));
        Assert.False(await db.HandleOnceAsync("billing", Placed, () => Bill(db)));
        Assert.True(await db.HandleOnceAsync("mail", Placed, () => db.Add(new Letter())));

        Assert.Equal(1, await db.Invoices.CountAsync());
        await AssertPublishedAsync(app, "billed");
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task Of_two_workers_at_once_only_one_handles_the_message(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = shop.Add();
        await using var first = app.Open();
        await using var second = app.Open();
        Task<bool>? rival = null;
        await first.HandleOnceAsync("billing", Placed, async () =>
        {
            rival = Task.Run(() => second.HandleOnceAsync("billing", Placed, () => Bill(second)));
            Bill(first);
            if (provider == Provider.Postgres)
            {
                await WaitForBlockedStatementAsync(shop);
            }
        });

        Assert.False(await rival!);
        Assert.Equal((1, 1), (await first.Invoices.CountAsync(), await first.Outbox.CountAsync()));
    }

    [Theory, On(Provider.Sqlite)]
    public async Task A_copy_after_the_id_window_is_a_repeat_but_one_in_another_topic_is_not(
        Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var clock = new ShiftedClock();
        var app = await shop.StartAsync(services: clock.AddTo);
        var options = new PublishOptions { MessageId = "same" };
        await app.Node.PublishAsync("site/a", "sale", options);
        await app.Node.PublishAsync("site/b", "sale", options);
        clock.Skip(TimeSpan.FromDays(2));
        await app.Node.PublishAsync("site/a", "sale", options);
        var copies = await app.ReadAsync<string>(2, "site/a");
        var others = await app.ReadAsync<string>(1, "site/b");

        await using var db = app.Open();
        Assert.True(await db.HandleOnceAsync("billing", copies[0], () => Bill(db)));
        Assert.False(await db.HandleOnceAsync("billing", copies[1], () => Bill(db)));
        Assert.True(await db.HandleOnceAsync("billing", others[0], () => Bill(db)));
    }

    [Theory, On(Provider.Sqlite)]
    [Row("G54")]
    public async Task An_occurrence_is_not_repeated_with_other_content_or_by_another_release(
        Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var clock = new ShiftedClock();
        var app = await shop.StartAsync(services: clock.AddTo);
        var options =
            new PublishOptions { MessageId = "job@2027-01-02T03:00:00Z", PartitionKey = "job" };
        await app.Node.PublishAsync("jobs", "one", options);
        clock.Skip(TimeSpan.FromDays(2));
        await app.Node.PublishAsync("jobs", "other", options);
        var copies = await app.ReadAsync<string>(2, "jobs");

        // Release 0.6.0 computes the key from the content.
        var former = new Message<string>("one") { IdempotencyKey = copies[0].KeyOfContent! };
        await using var db = app.Open();
        Assert.True(await db.HandleOnceAsync("billing", copies[0], () => Bill(db)));
        Assert.False(await db.HandleOnceAsync("billing", copies[1], () => Bill(db)));
        Assert.False(await db.HandleOnceAsync("billing", former, () => Bill(db)));
        Assert.True(await db.HandleOnceAsync("mail", former, () => Bill(db)));
        Assert.False(await db.HandleOnceAsync("mail", copies[0], () => Bill(db)));
    }

    [Theory, On(Provider.Sqlite)]
    public async Task A_retried_dead_letter_is_handled_only_if_it_was_not_committed(
        Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = await shop.StartAsync();
        var groups = app.Node.Groups;
        var isBroken = true;
        await app.Node.PublishManyAsync("sales", ["fails inside", "fails afterwards"]);
        await groups.JoinAsync<string>(
            "sales", "billing", HandleAsync,
            new() { MaxAttempts = 1, JoinTimeout = TimeSpan.Zero });
        await groups.WaitUntilIdleAsync("sales", "billing");
        await using var reader = shop.Open();
        Assert.Equal(1, await reader.Invoices.CountAsync());

        isBroken = false;
        await groups.RetryDeadLettersAsync("sales", "billing");
        await app.ReadAsync<string>(2);
        await groups.WaitUntilIdleAsync("sales", "billing");
        Assert.Equal(2, await reader.Invoices.CountAsync());

        async Task HandleAsync(Message<string> message, CancellationToken stop)
        {
            await using var db = app.Open();
            await db.HandleOnceAsync("billing", message, () =>
            {
                Bill(db);
                Assert.False(isBroken && message.Value == "fails inside");
            }, stop);
            Assert.False(isBroken);
        }
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task Only_old_records_are_deleted(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var clock = new ShiftedClock();
        var app = shop.Add(services: provider == Provider.Sqlite ? clock.AddTo : null);
        await using var db = app.Open();
        foreach (var (consumer, days) in new[] { ("old", 31), ("recent", 29) })
        {
            var age = (long)TimeSpan.FromDays(days).TotalMilliseconds;
            await db.HandleOnceAsync(consumer, Placed, () => db.Add(new Letter()));
            await db.Set<InboxRecord>().Where(record => record.Consumer == consumer)
                .ExecuteUpdateAsync(
                    row => row.SetProperty(r => r.HandledAt, r => r.HandledAt - age));
        }

        await app.StartAsync();
        await Cluster.UntilAsync(
            async () =>
            {
                // SQLite has no clock, so the instance first lets its own run for a minute.
                clock.Skip(TimeSpan.FromSeconds(10));
                return await db.Set<InboxRecord>().CountAsync() < 2;
            },
            () => "Both are left.");
        Assert.Equal("recent", (await db.Set<InboxRecord>().SingleAsync()).Consumer);
    }

    private static void Bill(ShopContext db)
    {
        db.Add(new Invoice());
        db.Publish("orders", "billed");
    }
}
