using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Protocol;
using Gossip.Tests.Entities;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using static Gossip.Tests.Seats.Instances;
using static Gossip.Tests.Seats.ApplicationTopicTests;

namespace Gossip.Tests.Seats;

/// <summary>The seats of one store are deleted, and their entries are erased by others.</summary>
[Row("G56")]
[Slow]
public sealed class FormerSeatTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [StoreFact]
    public async Task A_deleted_seat_leaves_its_progress_its_ids_and_its_key_until_its_entries_go()
    {
        await using var shop = await CreateAsync(server);
        PublishReceipt first = null!;
        var vacant = await shop.LeaveInVacantSeatAsync(async node =>
        {
            first = await node.PublishAsync(Topic, new Order(1), new() { MessageId = "a" });
            await HandleAsync(node);
        });
        await shop.AgeAsync(vacant, "25 hours");

        var deleter = await shop.StartAsync();
        await UntilQueryAsync(shop, "SELECT has_rows = 0 FROM gossip_seats.former_seats");

        Assert.Equal(1, await shop.CountSeatsAsync());
        foreach (var table in new[] { "meta", "seat_topics", "consumer_groups", "cluster_members" })
        {
            Assert.Null(await shop.QueryAsync(
                $"SELECT 1 FROM gossip_seats.{table} WHERE seat = {vacant}"));
        }

        // No member is left that could tell a new seat of the deleted one.
        await deleter.DisposeAsync();
        var billing = await shop.StartAsync(Billing);
        var retry = await billing.PublishAsync(Topic, new Order(1), new() { MessageId = "a" });
        Assert.Equal(first.Id, retry.Id);
        await billing.PublishAsync(Topic, new Order(2));
        var next = await shop.StartAsync();
        Assert.Equal([2], await HandleAsync(next));
        await billing.EraseAsync(EntryOf(first));
        Assert.True((await next.FindAsync(EntryOf(first)))?.IsErased);

        await billing.LeaveTopicAsync(Topic, force: true);
        await next.LeaveTopicAsync(Topic, force: true);
        await shop.StartAsync();
        await UntilQueryAsync(shop, "SELECT count(*) = 0 FROM gossip_seats.former_seats");
    }

    [StoreFact]
    public async Task Only_an_instance_that_has_all_its_rows_deletes_a_seat_and_only_after_a_day()
    {
        await using var shop = await CreateAsync(server);
        var (ofBilling, recent, apart, old, stays) = (
            await shop.StartAsync(Billing), await StartInAsync("eu"), await StartInAsync("us"),
            await StartInAsync("eu"), await StartInAsync("eu"));
        GossipNode[] ended = [ofBilling, recent, apart, old];
        foreach (var node in ended)
        {
            await node.DisposeAsync();
            await shop.AgeAsync(SeatOf(node), node == recent ? "23 hours" : "25 hours");
        }

        await UntilQueryAsync(shop, "SELECT count(*) < 5 FROM gossip_seats.seats");

        Assert.Equal(
            new[] { ofBilling, recent, apart, stays }.Select(node => (int)SeatOf(node)),
            (int[])(await shop.QueryAsync(
                "SELECT array_agg(id ORDER BY id) FROM gossip_seats.seats"))!);

        Task<GossipNode> StartInAsync(string region) =>
            shop.StartAsync(options => In(WithTopic(options), region, isScoped: true));
    }

    [StoreFact]
    public async Task An_entry_of_a_vacant_seat_is_erased_only_with_its_passphrase()
    {
        await using var shop = await CreateAsync(server);
        var job = await shop.StartAsync(Billing, Protected());
        var secret = await job.PublishAsync(Topic, new Order(1));
        await job.DisposeAsync();
        var plain = await shop.StartAsync(WithTopic);

        var refusal =
            await Assert.ThrowsAsync<GossipException>(() => plain.EraseAsync(EntryOf(secret)));
        await (await shop.StartAsync(WithTopic, Protected())).EraseAsync(EntryOf(secret));

        Assert.Equal("erase-refused", refusal.Code);
        Assert.Contains(
            "has the passphrase of that seat", refusal.Message, StringComparison.Ordinal);
        Assert.True((await plain.FindAsync(EntryOf(secret)))?.IsErased);

        static GossipDependencies Protected() => new() { KeyPassphrase = new("known to the job") };
    }

    [StoreFact]
    public async Task An_erasure_reaches_the_entities_and_latest_values_of_another_instance()
    {
        await using var shop = await CreateAsync(server);
        var (holder, eraser) = (await shop.StartAsync(), await shop.StartAsync(Billing));
        var accounts = await holder.AttachEntitiesAsync(
            new TopicName(Topic), new UnreadableEventTests.Account<UnreadableEventTests.IFirst>());
        await accounts.AskAsync<int>("ann", new UnreadableEventTests.Paid(5));
        var paid = (await holder.ReadAsync(new TopicName(Topic), 0, 1))[0].Entry.Id;
        var prices = await holder.OpenLatestAsync<Order>("prices");
        var put = await prices.PutAsync("tea", new(987654321));
        Assert.Equal(new(987654321), (await prices.GetAsync("tea"))?.Value);
        await eraser.JoinAsync(new(Topic));
        await eraser.JoinAsync(new("prices"));

        await eraser.EraseAsync(paid);
        await eraser.EraseAsync(EntryOf(put), force: true);

        await Cluster.UntilAsync(
            async () => (await accounts.InspectAsync("ann", default)).Changes == 0
                && await prices.GetAsync("tea") is null,
            () => "The other instance still has the values.");
        Assert.Equal(1, await accounts.AskAsync<int>("ann", new UnreadableEventTests.Paid(1)));
        Assert.Null(await shop.QueryAsync(
            "SELECT 1 FROM gossip_seats.entries WHERE position('987654321' IN payloads) > 0"));
        await foreach (var report in holder.VerifyAsync(null, null))
        {
            Assert.Empty(report.Defects);
        }
    }

    private static GossipOptions WithTopic(GossipOptions options) =>
        options with { Topics = [new(Topic)] };

    private static Task UntilQueryAsync(Instances shop, string sql) =>
        Cluster.UntilAsync(async () => await shop.QueryAsync(sql) is true, () => sql);

    private static async Task<List<int>> HandleAsync(GossipNode node)
    {
        var handled = new ConcurrentQueue<int>();
        await using var worker = await node.Groups.JoinAsync<Order>(Topic, "mail", (message, _) =>
        {
            handled.Enqueue(message.Value.Number);
            return Task.CompletedTask;
        });
        await node.Groups.WaitUntilIdleAsync(Topic, "mail");
        return [.. handled];
    }
}
