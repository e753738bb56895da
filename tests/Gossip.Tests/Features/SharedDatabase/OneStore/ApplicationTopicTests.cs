using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Storage.Shared;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using static Gossip.Tests.Seats.Instances;

namespace Gossip.Tests.Seats;

/// <summary>Applications join and leave the topics of one store.</summary>
[Row("G56")]
[Slow]
public sealed class ApplicationTopicTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [StoreFact]
    public async Task Leaving_deletes_the_rows_of_all_seats_and_keeps_another_applications_entries()
    {
        await using var shop = await CreateAsync(server);
        var billing = await shop.StartAsync(Billing);
        await billing.JoinAsync(new(Topic));
        var (leaver, follower, vacant) =
            (await shop.StartAsync(), await shop.StartAsync(), await shop.StartAsync());
        await vacant.PublishAsync(Topic, new Order(0), new() { Key = new("k") });
        await vacant.PublishAsync(Topic, new Order(1), new() { Delay = TimeSpan.FromHours(1) });
        await Counter.AddAsync(await vacant.AttachAsync(Topic, "n", () => new Counter()));
        await using (await vacant.Groups.JoinAsync<Order>(
            Topic, "mail", (_, _) => Task.CompletedTask))
        {
            await vacant.Groups.WaitUntilIdleAsync(Topic, "mail");
        }

        await vacant.DisposeAsync();
        await UntilAsync(
            () => leaver.Find(new(Topic)) is not null && follower.Find(new(Topic)) is not null,
            "The topic is not followed.");
        Assert.True(await billing.WaitForCatchUpAsync(Topic));
        var count = await shop.QueryAsync("SELECT count(*) FROM gossip_seats.entries");
        string[] tables = ["seat_topics", "keys", "consumer_groups", "actor_events"];
        Assert.All(await CountOfShopAsync(tables), rows => Assert.NotEqual(0, rows));
        await Cluster.UntilAsync(
            async () => (await billing.TopicsAsync()).Any(t => IsDelayed(t.Name)),
            () => "The other application lacks the delayed messages.");

        await leaver.LeaveTopicAsync(Topic, force: true);

        Assert.All(
            await CountOfShopAsync(
                [.. tables, "subscriptions", "actor_snapshots", "actor_progress"]),
            rows => Assert.Equal(0, rows));
        Assert.Equal(count, await shop.QueryAsync("SELECT count(*) FROM gossip_seats.entries"));
        await billing.PublishAsync(Topic, new Order(2));
        var next = await shop.StartAsync();
        Assert.Equal(SeatOf(vacant), SeatOf(next));
        await UntilAsync(() => follower.Find(new(Topic)) is null, "The follower has the topic.");
        Assert.Null(next.Find(new(Topic)));
        await next.JoinAsync(new(Topic));
        Assert.True(await next.WaitForCatchUpAsync(Topic));
        Assert.Equal([0, 2], await ReadAsync(next, 2));

        Task<long[]> CountOfShopAsync(string[] names) => Task.WhenAll(names.Select(async table =>
            (long)(await shop.QueryAsync(
                $"SELECT count(*) FROM gossip_seats.{table} WHERE seat <> {SeatOf(billing)}"))!));
    }

    [StoreFact]
    public async Task The_entries_go_with_the_last_application_and_erasures_and_positions_stay()
    {
        await using var shop = await CreateAsync(server);
        var (node, billing) = (await shop.StartAsync(), await shop.StartAsync(Billing));
        var secret = await node.PublishAsync(Topic, new Order(1), new() { MessageId = "a" });
        await node.EraseAsync(EntryOf(secret));
        var last = await billing.PublishAsync(Topic, new Order(2));
        await node.LeaveTopicAsync(Topic, force: true);
        Assert.Equal([2], await ReadAsync(billing, 1));

        await billing.LeaveTopicAsync(Topic, force: true);

        Assert.Equal("0 0 0 1", await shop.QueryAsync("""
            SELECT concat_ws(' ', (SELECT count(*) FROM gossip_seats.entries),
                (SELECT count(*) FROM gossip_seats.message_ids),
                (SELECT count(*) FROM gossip_seats.leftovers),
                (SELECT count(*) FROM gossip_seats.tombstones))
            """));
        var again = await node.PublishAsync(Topic, new Order(3), new() { MessageId = "a" });
        Assert.True(again.Position.Position > last.Position.Position + 1);
        Assert.Equal([3], await ReadAsync(node, 1));
        Assert.Empty(await node.CheckAsync());
    }

    [StoreTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_deletion_that_was_interrupted_is_finished_by_a_join_or_a_start(bool joins)
    {
        const int Count = 9000;
        await using var shop = await CreateAsync(server);
        var billing = await shop.StartAsync(Billing);
        var topic = TopicRef.Public(new(Topic));
        var node = await shop.StartAsync();
        await node.JoinAsync(topic.Name);
        await node.PublishAsync(Topic, new Order(1));
        await node.DisposeAsync();
        await shop.QueryAsync($"""
            INSERT INTO gossip_seats.entries(topic, log, seq, size, payload_count, time, arrival,
                checksum, id, prev, header, signature, payloads)
            SELECT topic, log, n, size, 1, time, arrival, checksum, id, prev, header,
                signature, payloads
            FROM gossip_seats.entries, generate_series(10, {Count}) n WHERE seq = 1
            """);

        // It ends after the seat's own rows, and the first step of the shared ones.
        var store = StoreOf(billing);
        await store.ChangeAsync(
            session => SharedLeaving.Remove(session, SeatOf(node), topic), default);
        for (var step = 0; step < 2; step++)
        {
            await store.Writer.DoAsync((s, _) => SharedLeftovers.DeleteSome(s, null), default);
        }

        Assert.InRange(await CountEntriesAsync(), 1, Count / 2);
        if (joins)
        {
            await billing.PublishAsync(Topic, new Order(2));
            Assert.Equal([2], await ReadAsync(billing, 1));
            Assert.Equal(1, await CountEntriesAsync());
        }
        else
        {
            Assert.Null((await shop.StartAsync()).Find(topic.Name));
            await Cluster.UntilAsync(
                async () => await CountEntriesAsync() == 0, () => "They remain.");
        }

        async Task<long> CountEntriesAsync() =>
            (long)(await shop.QueryAsync("SELECT count(*) FROM gossip_seats.entries"))!;
    }

    [StoreFact]
    public async Task A_request_whose_instance_has_ended_is_followed_by_the_next_one()
    {
        await using var shop = await CreateAsync(server);
        await shop.LeaveInVacantSeatAsync(node => node.PublishAsync(Topic, new Order(1)));
        await shop.QueryAsync(
            $"UPDATE gossip_seats.seat_topics SET is_leaving = 1 WHERE name = '{Topic}'");

        var next = await shop.StartAsync();

        Assert.Null(next.Find(new(Topic)));
        await Cluster.UntilAsync(
            async () => await shop.QueryAsync("SELECT count(*) FROM gossip_seats.entries") is 0L,
            () => "The entries remain.");
    }

    [StoreFact]
    public async Task A_topic_that_an_instance_uses_is_left_only_after_that_instance_has_stopped()
    {
        await using var shop = await CreateAsync(server);
        var (leaver, user) = (await shop.StartAsync(), await shop.StartAsync());
        await user.AttachAsync(Topic, "counter", () => new Counter());
        await leaver.PublishAsync(Topic, new Order(1));

        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => leaver.LeaveTopicAsync(Topic, force: true));

        Assert.Equal("topic-in-use", refusal.Code);
        Assert.Equal([1], await ReadAsync(leaver, 1));
        await user.DisposeAsync();
        await leaver.LeaveTopicAsync(Topic, force: true);
        Assert.Equal(0L, await shop.QueryAsync("SELECT count(*) FROM gossip_seats.entries"));
    }

    [StoreFact]
    public async Task An_instance_gets_its_applications_topics_and_the_delayed_messages_of_a_job()
    {
        await using var shop = await CreateAsync(server);
        await shop.LeaveInVacantSeatAsync(async node =>
        {
            await node.JoinAsync(new(Topic));
            await node.OpenLatestAsync<Order>("prices", new() { KeepBytes = 12345 });
        });
        var job = await shop.StartAsync(Billing);
        await job.PublishAsync(Topic, new Order(1), new() { Delay = TimeSpan.FromHours(1) });
        await job.PublishAsync("private", new Order(2), new() { Delay = TimeSpan.FromHours(1) });
        await job.DisposeAsync();

        var next =
            await shop.StartAsync(time: new ShiftedClock { Shift = TimeSpan.FromMinutes(70) });

        Assert.Equal(
            12345, next.Latest.Find(next.GetTopic(new("prices")).Id)?.Compactor.Options.KeepBytes);
        Assert.Equal([1], await ReadAsync(next, 1));
        Assert.Null(next.Find(new("private")));
        Assert.Single(await next.TopicsAsync(), t => IsDelayed(t.Name));
    }

    [StoreTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Applications_of_one_region_share_a_topic_that_only_one_limits(
        bool isFirstScoped)
    {
        await using var shop = await CreateAsync(server);
        var first = await shop.StartAsync(options => In(options, "eu", isFirstScoped));
        await first.PublishAsync(Topic, new Order(1));
        await first.DisposeAsync();

        var second = await shop.StartAsync(options => In(Billing(options), "eu", !isFirstScoped));
        await second.PublishAsync(Topic, new Order(2));

        // The first application has changed its setting, and the topic still has one row.
        var changed = await shop.StartAsync(options => In(options, "eu", !isFirstScoped));
        Assert.Equal([1, 2], await ReadAsync(second, 2));
        Assert.Equal([1, 2], await ReadAsync(changed, 2));
        Assert.Equal(2L, await shop.QueryAsync("SELECT count(*) FROM gossip_seats.entries"));
    }

    [StoreFact]
    public async Task Seats_in_different_rows_exchange_a_topic_as_far_as_their_scopes_allow()
    {
        await using var shop = await CreateAsync(server);
        var scoped = await shop.StartAsync(options => In(options, "eu", isScoped: true));
        await scoped.PublishAsync(Topic, new Order(1));
        var far = await shop.StartAsync(options => In(Billing(options), "us", isScoped: false));
        await far.PublishAsync(Topic, new Order(2));
        Assert.Equal((1, 1), (await CountAsync(scoped), await CountAsync(far)));

        // A node without the setting passes the topic on.
        await shop.StartAsync(options => In(Billing(options), "eu", isScoped: false));

        Assert.Equal([1, 2], await ReadAsync(scoped, 2));
        Assert.Equal([2, 1], await ReadAsync(far, 2));
    }

    [StoreFact]
    public async Task A_seat_that_an_instance_of_another_region_takes_moves_to_that_regions_row()
    {
        await using var shop = await CreateAsync(server);
        var stays = await shop.StartAsync(options => In(options, "eu", isScoped: false));
        var ends = await shop.StartAsync(options => In(options, "eu", isScoped: true));
        await stays.JoinAsync(new(Topic));
        await ends.PublishAsync(Topic, new Order(1));
        await ends.DisposeAsync();
        await shop.AgeAsync(SeatOf(ends), "1 minute");

        var moved = await shop.StartAsync(options => In(options, "us", isScoped: true));
        await moved.PublishAsync(Topic, new Order(2));

        Assert.Equal(SeatOf(ends), SeatOf(moved));
        Assert.Equal([2], await ReadAsync(moved, 1));
        await stays.PublishAsync(Topic, new Order(3));
        Assert.Equal([1, 3], await ReadAsync(stays, 2));
    }

    [StoreFact]
    public async Task The_only_seat_of_a_topic_keeps_it_when_its_region_is_renamed()
    {
        await using var shop = await CreateAsync(server);
        var before = await shop.StartAsync(options => In(options, "eu", isScoped: true));
        await before.PublishAsync(Topic, new Order(1));
        await before.DisposeAsync();
        await shop.AgeAsync(SeatOf(before), "1 minute");

        var after = await shop.StartAsync(options => In(options, "europe", isScoped: true));

        Assert.Equal(1, await CountAsync(after));
    }

    internal static EntryId EntryOf(PublishReceipt receipt) =>
        new(Hash.Read(Convert.FromHexString(receipt.Id.Split(':')[0])));

    internal static GossipOptions Billing(GossipOptions options) =>
        options with { ApplicationName = "billing" };

    internal static GossipOptions In(GossipOptions options, string region, bool isScoped) =>
        options with
        {
            Region = region,
            DefaultTopicScope = isScoped ? TopicScope.Region : TopicScope.Global,
            ConfirmedSettings = "region",
        };

    private static bool IsDelayed(TopicName topic) =>
        CompanionTopics.SourceOfSchedules(topic) is not null;
}
