using System.Collections.Concurrent;
using System.Security.Cryptography;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Entities;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage.Sql;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging;
using Added = Gossip.Actors.Entities.KeyCounter.Added;

namespace Gossip.Tests.Seats;

/// <summary>Instances continue what the seats of release 0.6.0 have left.</summary>
[Slow]
[Row("G56")]
public sealed class ImportTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private const string Topic = Instances.Topic;
    private const string Shop = "shop";
    private const string Billing = "billing";

    private const string CountComplete =
        "SELECT count(*) FROM gossip_seats.meta WHERE key = 'import-done'";

    private static readonly TopicName Name = new(Topic);
    private static readonly ReadOnlyMemory<byte> Secret = "secret"u8.ToArray();

    [ImportFact]
    public async Task Readers_continue_from_their_slots_whatever_the_order_of_their_seat_was()
    {
        await using var old = await WriteInTwoOrdersAsync();
        await using var instances = Upgrade(old);

        await ExpectTwoOrdersAsync(instances);
    }

    [ImportFact]
    public async Task Readers_continue_from_the_seat_that_has_handled_most_after_a_common_gap()
    {
        await using var old = await CreateOldAsync();
        OldInstances.Instance[] nodes =
        [
            await old.StartAsync(Apart(Billing)), await old.StartAsync(Apart(Shop)),
            await old.StartAsync(Apart(Shop)), await old.StartAsync(Apart(Shop)),
        ];
        int[][] orders = [[1, 2, 3, 4, 5], [6], [7, 8, 9], [10]];
        await Task.WhenAll(nodes.Select((one, index) => one.RunAsync(async node =>
        {
            await PublishAsync(node, orders[index]);
            await AcknowledgeAllAsync(node);
            await ListAsync(node);
        })));
        await StopTogetherAsync(nodes);
        await using var instances = Upgrade(old);

        var shop = await instances.StartAsync();
        await PublishAsync(shop, [-1]);

        Assert.Equal([1, 2, 3, 4, 5, 6, 10], (await ReadNamedAsync(shop)).Order());
        Assert.Equal([7, 8, 9], (await ListAsync(shop)).Take(3));
    }

    [ImportFact]
    public async Task An_import_that_is_killed_after_every_step_loses_and_repeats_nothing()
    {
        await using var old = await WriteInTwoOrdersAsync();
        await using var instances = Upgrade(old);
        var killer = new Killer();

        foreach (var application in (string[])[Shop, Billing])
        {
            while (!await killer.TryStartAsync(instances.Options, application))
            {
                Assert.True(killer.Kills < 100);
            }
        }

        Assert.True(killer.Kills >= 8, $"Only {killer.Kills} steps were seen.");
        Assert.Equal(2L, await old.QueryAsync(
            "SELECT count(*) FROM gossip_seats.meta WHERE key = 'import-heir'"));
        await ExpectTwoOrdersAsync(instances);
    }

    [ImportFact]
    public async Task Instances_that_import_at_the_same_time_store_each_message_once()
    {
        await using var old = await WriteInTwoOrdersAsync();
        await using var instances = Upgrade(old);

        var nodes = await Task.WhenAll(((string[])[Shop, Billing, Shop, Billing]).Select(
            application => instances.StartAsync(options => InSmallSteps(options, application))));

        foreach (var node in nodes)
        {
            Assert.Equal(Range(1, 10), (await Instances.ReadAsync(node, 10)).Order());
            await node.DisposeAsync();
        }

        await ExpectTwoOrdersAsync(instances);
    }

    [ImportTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task What_the_source_removes_and_adds_during_the_copy_counts(bool isPurged)
    {
        await using var old = await CreateOldAsync();
        await using var instances = Upgrade(old);
        var source = await old.StartAsync();
        await source.RunAsync(async node =>
        {
            await node.JoinAsync(new(Topic));
            await node.PublishAsync(Name, Secret);
            await PublishAsync(node, Range(1, 6));
        });
        Assert.False(await new Killer { Only = Topic }.TryStartAsync(instances.Options, Shop));
        Assert.Equal(1L, await CountSecretsAsync(instances));

        await source.RunAsync(
            node => isPurged ? node.PurgeTopicAsync(Topic, force: true) : EraseFirstAsync(node));
        await source.RunAsync(node => PublishAsync(node, [7]));
        await source.DisposeAsync();
        var next = await instances.StartAsync();

        Assert.Equal(0L, await CountSecretsAsync(instances));
        int[] kept = isPurged ? [7] : [.. Range(1, 7)];
        Assert.Equal(kept, await Instances.ReadAsync(next, kept.Length));
    }

    [ImportFact]
    public async Task An_erasure_after_the_copy_counts_although_its_seat_has_deleted_the_request()
    {
        await using var old = await CreateOldAsync();
        await using var instances = Upgrade(old);
        var former = await old.StartAsync(Apart(Shop));
        await former.RunAsync(node => node.PublishAsync(Name, Secret));
        var next = await instances.StartAsync(Apart(Shop));
        Assert.Equal(1L, await CountSecretsAsync(instances));

        await former.RunAsync(async node =>
        {
            await EraseFirstAsync(node);
            await PublishAsync(node, [1]);
            await node.PurgeTopicAsync(Topic, force: true);
            await PublishAsync(node, [2]);
        });
        await former.DisposeAsync();

        await UntilAsync(old, $"SELECT ({CountComplete}) = 1");
        Assert.Equal(0L, await CountSecretsAsync(instances));
        Assert.Equal([2], await Instances.ReadAsync(next, 1));
    }

    /// <summary>The seat that has deleted is the source only if it is far ahead.</summary>
    [ImportTheory]
    [InlineData(3)]
    [InlineData(420)]
    public async Task What_one_application_has_deleted_stays_for_another_unless_it_was_erased(
        int later)
    {
        await using var old = await CreateOldAsync();
        var deleter = await old.StartAsync(Apart(Shop));
        await deleter.RunAsync(node => node.PublishAsync(Name, Secret));
        await deleter.RunAsync(node => PublishAsync(node, [0]));
        var keeper = await old.StartAsync(Apart(Billing));
        await keeper.RunAsync(node => Instances.ReadAsync(node, 1));
        await keeper.RunAsync(node => node.SubscribeAsync(Name, "printer"));
        await deleter.RunAsync(async node =>
        {
            await EraseFirstAsync(node);
            await PublishAsync(node, [1]);
            await AcknowledgeAllAsync(node);
            await ListAsync(node);
            await node.PurgeTopicAsync(Topic, force: true);
            await PublishAsync(node, Range(2, later));
        });
        await StopTogetherAsync(deleter, keeper);

        await using var instances = Upgrade(old);
        var shop = await instances.StartAsync();
        var billing = await instances.StartAsync(Of(Billing));

        Assert.Equal(0L, await CountSecretsAsync(instances));
        await PublishAsync(shop, [-1]);
        Assert.Equal(Range(2, later), await ReadNamedAsync(shop));
        Assert.Equal(Range(2, later).Prepend(0), (await ReadNamedAsync(billing)).Order());
        Assert.Equal(Range(-1, later + 3), (await ListAsync(shop)).Order());
    }

    [ImportFact]
    public async Task A_rolling_upgrade_under_load_keeps_every_message_and_the_group()
    {
        await using var old = await CreateOldAsync();
        await using var instances = Upgrade(old);
        ConcurrentDictionary<int, bool> handled = [];
        OldInstances.Instance[] former = [await old.StartAsync(), await old.StartAsync()];
        await Task.WhenAll(former.Select(one => one.RunAsync(node => WorkAsync(node, handled))));
        var publishers = Array.ConvertAll<OldInstances.Instance, Func<int, Task>>(
            former, one => number => one.RunAsync(node => PublishAsync(node, [number])));
        List<GossipNode> running = [];
        using var turn = new SemaphoreSlim(1);
        var (published, isDone) = (0, false);
        var load = Task.Run(async () =>
        {
            while (!Volatile.Read(ref isDone))
            {
                await InTurnAsync(() => publishers[published % 2](published++));
                await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System);
            }
        });

        foreach (var index in (int[])[0, 1])
        {
            var added = await instances.StartAsync();
            await WorkAsync(added, handled);
            running.Add(added);
            Assert.Equal(3 + index, Instances.SeatOf(added));
            await InTurnAsync(() =>
                Task.FromResult(publishers[index] = number => PublishAsync(added, [number])));
            var last = published + 10;
            await Instances.UntilAsync(() => handled.ContainsKey(last), "The group stands still.");
            await former[index].DisposeAsync();
        }

        Volatile.Write(ref isDone, true);
        await load;
        await Instances.UntilAsync(() => handled.Count == published, "Messages are unhandled.");
        foreach (var node in running)
        {
            Assert.Equal(Range(0, published), (await Instances.ReadAsync(node, published)).Order());
            Assert.Equal(published, await Instances.CountAsync(node));
        }

        async Task InTurnAsync(Func<Task> work)
        {
            await turn.WaitAsync();
            try
            {
                await work();
            }
            finally
            {
                turn.Release();
            }
        }
    }

    [ImportFact]
    public async Task The_last_messages_of_an_old_instance_without_a_route_are_imported()
    {
        await using var old = await CreateOldAsync();
        await using var instances = Upgrade(old);
        var former = await old.StartAsync(Apart(Shop));
        await former.RunAsync(node => PublishAsync(node, [1]));
        var next = await instances.StartAsync(Apart(Shop));

        await former.RunAsync(node => PublishAsync(node, [2]));
        await former.RunAsync(node => node.PublishAsync("invoices", new Order(3)));
        await former.DisposeAsync();

        Assert.Equal([1, 2], await Instances.ReadAsync(next, 2));
        Assert.Equal([3], await Instances.ReadAsync(next, 1, "invoices"));
    }

    [ImportFact]
    public async Task A_frozen_old_instance_hides_no_message_and_continues_in_its_seat()
    {
        await using var old = await CreateOldAsync();
        await using var instances = Upgrade(old);
        var frozen = await old.StartAsync(Apart(Shop));
        var next = await instances.StartAsync(Apart(Shop));
        await frozen.RunAsync(node => PublishAsync(node, [1]));

        // Without renewals and connections to others, it looks like a process at a breakpoint.
        await old.QueryAsync("""
            BEGIN;
            LOCK gossip_seats.seats IN SHARE ROW EXCLUSIVE MODE;
            UPDATE gossip_seats.seats SET renewed_at = now() - interval '2 days',
                used_at = now() - interval '2 days' WHERE id = 1;
            CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
            CREATE TRIGGER skip_renewals BEFORE UPDATE ON gossip_seats.seats FOR EACH ROW
                WHEN (OLD.id = 1 AND NEW.number = OLD.number) EXECUTE FUNCTION skip();
            COMMIT
            """);

        Assert.Equal([1], await Instances.ReadAsync(next, 1));
        await next.PublishAsync(Topic, new Order(2), new() { PartitionKey = "key" });
        Assert.Equal(0L, await old.QueryAsync(CountComplete));
        await old.QueryAsync("DROP FUNCTION skip CASCADE");
        await frozen.RunAsync(node => PublishAsync(node, [3]));
        await frozen.DisposeAsync();
        Assert.Equal([1, 2, 3], await Instances.ReadAsync(next, 3));
        await UntilAsync(old, $"SELECT ({CountComplete}) = 1");
    }

    [ImportTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_log_of_which_two_seats_have_different_branches_is_closed_at_the_fork(
        bool wasNoticed)
    {
        await using var old = await CreateOldAsync();
        var author = await old.StartAsync(Apart(Shop));
        await author.RunAsync(node => PublishAsync(node, [1, 2]));
        var reader = await old.StartAsync(Apart(Billing));
        await reader.RunAsync(node => Instances.ReadAsync(node, 2));
        await StopTogetherAsync(author, reader);
        await ForkInSecondSeatAsync(old);
        if (wasNoticed)
        {
            (author, reader) = (await old.StartAsync(), await old.StartAsync(Of(Billing)));
            await UntilAsync(old, "SELECT min(closed_at) = 2 FROM gossip_seats.seat2_logs");
            await StopTogetherAsync(author, reader);
        }

        await using var instances = Upgrade(old);
        GossipNode[] nodes =
            [await instances.StartAsync(), await instances.StartAsync(Of(Billing))];

        await UntilAsync(old, $"SELECT ({CountComplete}) = 2");
        Assert.Equal("2 1", await old.QueryAsync("""
            SELECT concat_ws(' ', l.closed_at, e.seq) FROM gossip_seats.logs l
            JOIN gossip_seats.entries e ON e.log = l.number AND e.position > 0
            WHERE l.closed_at IS NOT NULL ORDER BY e.seq DESC
            """));
        foreach (var next in nodes)
        {
            Assert.Single(await next.ClosedLogsAsync());
            Assert.Equal([1], await Instances.ReadAsync(next, 1));
        }
    }

    [ImportFact]
    public async Task Tables_are_dropped_a_day_after_their_own_application_has_imported_them()
    {
        await using var old = await WriteInTwoOrdersAsync();
        await old.QueryAsync("UPDATE gossip_seats.seats SET used_at = now() - interval '3 days'");
        await using var instances = Upgrade(old);
        var shop = await instances.StartAsync();
        await UntilAsync(old, $"SELECT ({CountComplete}) = 1");
        Assert.Equal("seat1_entries seat2_entries", await ListOldTablesAsync(old));

        await PassADayAsync(old);

        await UntilAsync(old, "SELECT format = 100 FROM gossip_seats.seats WHERE id = 1");
        Assert.Equal("seat2_entries", await ListOldTablesAsync(old));
        await shop.DisposeAsync();
        await ExpectTwoOrdersAsync(instances);
    }

    [ImportFact]
    public async Task The_tables_of_a_retired_application_are_dropped_a_day_after_it_is_forgotten()
    {
        await using var old = await WriteInTwoOrdersAsync();
        await using var instances = Upgrade(old);
        var shop = await instances.StartAsync();

        await shop.ForgetApplicationAsync(Billing, force: true);
        await UntilAsync(old, $"SELECT ({CountComplete}) = 2");
        Assert.Equal("seat1_entries seat2_entries", await ListOldTablesAsync(old));
        await PassADayAsync(old);

        await UntilAsync(old, "SELECT min(format) = 100 FROM gossip_seats.seats");
        Assert.Equal(DBNull.Value, await ListOldTablesAsync(old));
        Assert.Equal(Range(1, 10), (await Instances.ReadAsync(shop, 10)).Order());
    }

    [ImportFact]
    public async Task A_seat_with_a_damaged_entry_is_reported_and_kept_until_that_is_repaired()
    {
        await using var old = await CreateOldAsync();
        await using var instances = Upgrade(old);
        var former = await old.StartAsync(Apart(Shop));
        var next = await instances.StartAsync(Apart(Shop));
        await former.RunAsync(node => PublishAsync(node, [1]));
        const string Flip = "UPDATE gossip_seats.seat1_entries SET checksum = checksum # 1";
        await old.QueryAsync(Flip);

        await former.DisposeAsync();

        await Instances.UntilAsync(
            () => instances.Warnings.With("Its tables are kept") is not [], "There is no report.");
        await Instances.UntilAsync(
            () => next.Problems.Read().Any(found => found.Code == NodeProblemCodes.SeatUnreadable),
            "There is no problem.");
        Assert.Equal(0L, await old.QueryAsync(CountComplete));
        await old.QueryAsync(Flip);
        Assert.Equal([1], await Instances.ReadAsync(next, 1));
    }

    [ImportFact]
    public async Task The_next_instance_recognizes_retries_and_makes_the_pending_calls()
    {
        await using var old = await CreateOldAsync();
        var former = await old.StartAsync();
        var receipts = await former.AskAsync(PublishRetriedAsync);
        await former.RunAsync(async node =>
        {
            var failing = new Notifier { FailsFor = "pending" };
            var entities = await node.AttachEntitiesAsync(new("marks"), failing);
            await entities.AskAsync<int>("done", 1L);
            await entities.AskAsync<int>("pending", 1L);
            await Instances.UntilAsync(() => failing.Called.Contains("pending"), "No call.");
        });
        await former.DisposeAsync();

        await using var instances = Upgrade(old);
        var next = await instances.StartAsync();
        var notifier = new Notifier();
        await next.AttachEntitiesAsync(new("marks"), notifier);

        Assert.Equal(receipts, await PublishRetriedAsync(next));
        Assert.Equal(2, await Instances.CountAsync(next));
        await Instances.UntilAsync(() => !notifier.Called.IsEmpty, "The call was lost.");
        Assert.Equal(["pending"], notifier.Called);

        static async Task<string[]> PublishRetriedAsync(GossipNode node) =>
        [
            (await node.PublishAsync(Topic, new Order(1), new() { Key = new("key") })).Id,
            (await node.PublishAsync(Topic, new Order(2), new() { MessageId = "id" })).Id,
        ];
    }

    [ImportFact]
    public async Task A_topic_that_regions_keep_apart_is_refused_and_stays_usable()
    {
        await using var old = await CreateOldAsync();
        var east = await old.StartAsync(In("east"));
        var west = await old.StartAsync(In("west"));
        await east.RunAsync(node => PublishAsync(node, [1]));
        await west.RunAsync(node => PublishAsync(node, [1]));
        await StopTogetherAsync(east, west);
        await using var instances = Upgrade(old);

        var refusal = await Assert.ThrowsAsync<GossipException>(() => instances.StartAsync());

        Assert.Contains("different regions", refusal.Message, StringComparison.Ordinal);
        var again = await old.StartAsync();
        Assert.Equal([1], await again.AskAsync(node => Instances.ReadAsync(node, 1)));

        static Func<GossipOptions, GossipOptions> In(string region) =>
            options => options with { Region = region, DefaultTopicScope = TopicScope.Region };
    }

    [ImportFact]
    public async Task A_topic_that_regions_have_exchanged_is_imported()
    {
        await using var old = await CreateOldAsync();
        var east = await old.StartAsync(options => options with { Region = "east" });
        var plain = await old.StartAsync(Of(Billing));
        await east.RunAsync(node => PublishAsync(node, [1]));
        await plain.RunAsync(node => Instances.ReadAsync(node, 1));
        await plain.RunAsync(node => PublishAsync(node, [2]));
        await StopTogetherAsync(east, plain);
        await using var instances = Upgrade(old);

        var next = await instances.StartAsync(options => options with { Region = "east" });

        Assert.Equal([1, 2], await Instances.ReadAsync(next, 2));
    }

    private static IEnumerable<int> Range(int first, int count) => Enumerable.Range(first, count);

    private static Instances Upgrade(OldInstances old) => new(old.Database);

    private static Task UntilAsync(OldInstances old, string sql) =>
        Cluster.UntilAsync(async () => await old.QueryAsync(sql) is true, () => sql);

    private static Task<object?> PassADayAsync(OldInstances old) => old.QueryAsync("""
        UPDATE gossip_seats.meta SET value = split_part(value, ' ', 1) || ' '
            || split_part(value, ' ', 2)::bigint - 86400000 WHERE key = 'import-done'
        """);

    private static Task<object?> ListOldTablesAsync(OldInstances old) => old.QueryAsync(
        "SELECT string_agg(tablename, ' ' ORDER BY tablename) FROM pg_tables "
        + "WHERE tablename ~ '^seat[0-9]+_entries$'");

    private static Func<GossipOptions, GossipOptions> Of(string application) =>
        options => options with { ApplicationName = application };

    /// <summary>Such instances get each other's messages only when they catch up.</summary>
    private static Func<GossipOptions, GossipOptions> Apart(string application) => options =>
        options with
        {
            ApplicationName = application,
            Listen = null,
            DatabaseLink = false,
            Topics = [new(Topic)],
            Times = options.Times with { CatchUpTimeout = TimeSpan.FromSeconds(2) },
        };

    private static GossipOptions InSmallSteps(GossipOptions options, string application) =>
        options with { ApplicationName = application, Sizes = new() { PageEntriesMax = 2 } };

    private static async Task PublishAsync(GossipNode node, IEnumerable<int> numbers)
    {
        foreach (var number in numbers)
        {
            await node.PublishAsync(Topic, new Order(number));
        }
    }

    private static async Task EraseFirstAsync(GossipNode node) =>
        await node.EraseAsync((await node.ReadAsync(Name, 0, 1))[0].Entry.Id, force: true);

    private static async Task WorkAsync(GossipNode node, ConcurrentDictionary<int, bool> handled) =>
        await node.Groups.JoinAsync<Order>(
            Topic, "mail", (order, _) => Task.FromResult(handled[order.Value.Number] = true));

    /// <summary>Replaces the second entry there by another one that the first seat has signed.
    /// </summary>
    private static async Task ForkInSecondSeatAsync(OldInstances old)
    {
        var parts = (byte[][])(await old.QueryAsync(
            "SELECT ARRAY[header, signature, payloads] FROM gossip_seats.seat2_entries "
            + "WHERE seq = 2"))!;
        var pem = await old.QueryAsync("SELECT private_key FROM gossip_seats.seats WHERE id = 1");
        var key = ECDsa.Create();
        key.ImportFromPem($"{pem}");
        using var signer = new P256Signer(key);
        var header = SqlRowMapper.Header(parts[0], parts[1]).Header;
        var fork = Entry.Sign(header with { Time = header.Time + 1 }, parts[2], signer);
        var id = Literal(fork.Id.Hash.ToArray());
        await old.QueryAsync($"""
            UPDATE gossip_seats.seat2_entries SET id = {id}, time = {fork.Header.Time},
                header = {Literal(fork.SignedHeader.HeaderBytes.ToArray())},
                signature = {Literal(fork.SignedHeader.Signature.ToArray())},
                checksum = {SqlRowMapper.Checksum(fork)} WHERE seq = 2;
            UPDATE gossip_seats.seat2_logs SET head_id = {id}, delivered_id = {id} WHERE head = 2
            """);

        static string Literal(byte[] bytes) => $"decode('{Convert.ToHexString(bytes)}', 'hex')";
    }

    /// <summary>Otherwise one would read the other's vacant seat, and give it all that it has.
    /// </summary>
    private static Task StopTogetherAsync(params OldInstances.Instance[] nodes) =>
        Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));

    private static Task<object?> CountSecretsAsync(Instances instances) => instances.QueryAsync(
        "SELECT count(*) FROM gossip_seats.entries "
        + "WHERE position('secret'::bytea IN payloads) > 0");

    private static async Task<long> FindNewestAsync(GossipNode node) =>
        (await node.TopicsAsync()).Single(topic => topic.Name == Name).Position;

    private static async Task AcknowledgeAllAsync(GossipNode node) =>
        await (await node.SubscribeAsync(Name, "printer", reader: null))
            .AcknowledgeAsync(await FindNewestAsync(node));

    /// <summary>Reads the subscription up to the order -1.</summary>
    private static async Task<List<int>> ReadNamedAsync(GossipNode node, string name = "printer")
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        return await node.SubscribeAsync<Order>(Topic, new() { Name = name }, deadline.Token)
            .Select(order => order.Value.Number).TakeWhile(number => number >= 0)
            .ToListAsync(deadline.Token);
    }

    /// <summary>Attaches an actor, and returns its state when it has caught up.</summary>
    private static async Task<int[]> ListAsync(GossipNode node, int? storedEvent = null)
    {
        var actor = await node.AttachAsync(Name, "list", () => new Lister());
        var newest = await FindNewestAsync(node);
        await Instances.UntilAsync(
            () => node.Actors() is [{ State: TopicActorState.Running } only]
                && only.Position >= newest,
            "The actor has not caught up.");
        return await actor.Ask<int[]>(new Lister.Show(storedEvent), TimeSpan.FromMinutes(2));
    }

    /// <summary>Checks what <see cref="WriteInTwoOrdersAsync"/> has left.</summary>
    private static async Task ExpectTwoOrdersAsync(Instances instances)
    {
        var shop = await instances.StartAsync();
        var billing = await instances.StartAsync(Of(Billing));
        Assert.Equal(await Instances.ReadAsync(shop, 10), await Instances.ReadAsync(billing, 10));
        Assert.Equal(10, await Instances.CountAsync(shop));
        await PublishAsync(shop, [-1]);

        Assert.Equal(Range(6, 5), await ReadNamedAsync(shop));
        Assert.Equal(Range(1, 5), await ReadNamedAsync(billing));
        Assert.Equal([5, .. Range(6, 5)], (await ReadNamedAsync(shop, "partly")).Order());
        Assert.Equal([.. Range(1, 5), 10], (await ReadNamedAsync(billing, "partly")).Order());
        Assert.Equal([-1, .. Range(1, 10), 100], (await ListAsync(shop)).Order());
        Assert.Equal([-1, .. Range(1, 10), 200], (await ListAsync(billing)).Order());

        foreach (var node in (GossipNode[])[shop, billing])
        {
            await (await node.SubscribeAsync(Name, "printer", reader: null)).ResetAsync(0);
            Assert.Equal(Range(1, 10), (await ReadNamedAsync(node)).Order());
        }
    }

    private async Task<OldInstances> CreateOldAsync() => new(await server.CreateDatabaseAsync());

    /// <summary>
    /// Leaves two applications whose readers have handled only their own five orders. So one of
    /// them has handled the end of the shared order, and not its beginning.
    /// </summary>
    private async Task<OldInstances> WriteInTwoOrdersAsync()
    {
        var old = await CreateOldAsync();
        OldInstances.Instance[] nodes =
            [await old.StartAsync(Apart(Shop)), await old.StartAsync(Apart(Billing))];
        await Task.WhenAll(nodes.Select((one, index) => one.RunAsync(async node =>
        {
            var first = (index * 5) + 1;
            await PublishAsync(node, Range(first, 3));
            var last = await node.PublishManyAsync<Order>(Topic, [new(first + 3), new(first + 4)]);
            await AcknowledgeAllAsync(node);
            await (await node.SubscribeAsync(Name, "partly", reader: null))
                .ResetAsync(last[0].Position.Position, index: 0);
            await ListAsync(node, storedEvent: (index + 1) * 100);
        })));
        await StopTogetherAsync(nodes);
        return old;
    }

    /// <summary>Its state has each order as often as it was applied, and its own events.</summary>
    private sealed class Lister : TopicActor<Order>
    {
        private int[] _numbers = [];

        public Lister()
        {
            State(() => _numbers, numbers => _numbers = numbers);
            ReceiveAsync<Show>(async show =>
            {
                var sender = Sender;
                await (show.Event is { } number
                    ? PersistAsync(new EventWriter.Written(number))
                    : Task.CompletedTask);
                sender.Tell(_numbers);
            });
        }

        protected override void OnEvent(object persisted) =>
            _numbers = [.. _numbers, ((EventWriter.Written)persisted).Number];

        protected override Task OnMessageAsync(Order message, CancellationToken stop)
        {
            _numbers = [.. _numbers, message.Number];
            return Task.CompletedTask;
        }

        public sealed record Show(int? Event);
    }

    /// <summary>The release could not list the types of this assembly to find an event.</summary>
    private sealed class Notifier : ReplicatedEntity<long, Added, int>
    {
        public ConcurrentQueue<string> Called { get; } = [];

        public string? FailsFor { get; init; }

        protected internal override int Empty => 0;

        protected internal override Decision Decide(int state, long command) =>
            Store(new Added(command));

        protected internal override int Apply(int state, Added change, EventContext context) => 1;

        protected internal override Task OnStoredAsync(
            StoredEvent<Added, int> stored, CancellationToken stop)
        {
            Called.Enqueue(stored.Id);
            return stored.Id == FailsFor ? throw new IOException("Down.") : Task.CompletedTask;
        }
    }

    /// <summary>Ends each start at the first step of the import that no earlier one has done.
    /// </summary>
    private sealed class Killer : ILoggerFactory, ILogger
    {
        private readonly ConcurrentDictionary<string, bool> _seen = [];
        private string _application = "";
        private bool _isStarting;

        public int Kills { get; private set; }

        /// <summary>A text that the step must have.</summary>
        public string Only { get; init; } = "";

        public async Task<bool> TryStartAsync(GossipOptions options, string application)
        {
            (_application, _isStarting) = (application, true);
            try
            {
                await using var node = await GossipNode.StartAsync(
                    InSmallSteps(options, application), new(), this, TimeProvider.System);
                _isStarting = false;
                return true;
            }
            catch (KilledException)
            {
                Kills++;
                return false;
            }
        }

        public void Log<TState>(
            LogLevel logLevel, Microsoft.Extensions.Logging.EventId eventId, TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            // Each start counts its entries from 0.
            var text = formatter(state, exception);
            if (_isStarting && eventId.Name is "ImportingEntries" or "ImportStepEnded"
                && text.Contains(Only, StringComparison.Ordinal)
                && (_seen.TryAdd(_application + text, true)
                    || text.Contains(" 2 entries", StringComparison.Ordinal)))
            {
                throw new KilledException();
            }
        }

        public bool IsEnabled(LogLevel logLevel) => true;

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void Dispose()
        {
        }
    }

    private sealed class KilledException : Exception;
}
