using System.Collections.Concurrent;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests.Seats;

/// <summary>Instances with one store continue what seats with their own tables have left.</summary>
[Slow]
[Row("G56")]
public sealed class ImportTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private const string Topic = Instances.Topic;
    private const string Shop = "shop";
    private const string Billing = "billing";

    private static readonly TopicName Name = new(Topic);
    private static readonly ReadOnlyMemory<byte> Secret = "secret"u8.ToArray();

    [PostgresFact]
    public async Task Readers_continue_from_their_slots_whatever_the_order_of_their_seat_was()
    {
        await using var old = await WriteInTwoOrdersAsync();
        await using var instances = Upgrade(old);

        await ExpectTwoOrdersAsync(instances);
    }

    [PostgresFact]
    public async Task An_import_that_is_killed_after_every_step_loses_and_repeats_nothing()
    {
        await using var old = await WriteInTwoOrdersAsync();
        var killer = new Killer();

        foreach (var application in (string[])[Shop, Billing])
        {
            while (!await killer.TryStartAsync(old.Options, application))
            {
                Assert.True(killer.Kills < 100);
            }
        }

        Assert.True(killer.Kills >= 8, $"Only {killer.Kills} steps were seen.");
        Assert.Equal(2L, await old.QueryAsync(
            "SELECT count(*) FROM gossip_seats.meta WHERE key = 'import-heir'"));
        await using var instances = Upgrade(old);
        await ExpectTwoOrdersAsync(instances);
    }

    [PostgresFact]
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

    [PostgresFact]
    public async Task What_the_source_erases_and_adds_during_the_copy_counts()
    {
        await using var old = await CreateOldAsync();
        var source = await old.StartAsync();
        await source.JoinAsync(new(Topic));
        var secret = await source.PublishAsync(Name, Secret);
        await PublishAsync(source, Range(1, 6));
        Assert.False(await new Killer { Only = Topic }.TryStartAsync(old.Options, Shop));
        Assert.Equal(1L, await CountSecretsAsync(old));

        await source.EraseAsync(secret.Entry, force: true);
        await PublishAsync(source, [7]);
        await source.DisposeAsync();
        await using var instances = Upgrade(old);
        var node = await instances.StartAsync();

        Assert.Equal(0L, await CountSecretsAsync(old));
        Assert.Equal(Range(1, 7), await Instances.ReadAsync(node, 7));
    }

    /// <summary>The seat that has deleted is the source only if it is far ahead.</summary>
    [PostgresTheory]
    [InlineData(3)]
    [InlineData(420)]
    public async Task What_one_application_has_deleted_stays_for_another_unless_it_was_erased(
        int later)
    {
        await using var old = await CreateOldAsync();
        var shop = await old.StartAsync(Apart(Shop));
        var secret = await shop.PublishAsync(Name, Secret);
        await PublishAsync(shop, [0]);
        var billing = await old.StartAsync(Apart(Billing));
        await billing.SubscribeAsync(Name, "printer");
        await shop.EraseAsync(secret.Entry, force: true);
        await PublishAsync(shop, [1]);
        await AcknowledgeAllAsync(shop);
        await ListAsync(shop);
        await shop.PurgeTopicAsync(Topic, force: true);
        await PublishAsync(shop, Range(2, later));
        await StopTogetherAsync(shop, billing);

        await using var instances = Upgrade(old);
        (shop, billing) = (await instances.StartAsync(), await instances.StartAsync(Of(Billing)));

        Assert.Equal(0L, await CountSecretsAsync(old));
        await PublishAsync(shop, [-1]);
        Assert.Equal(Range(2, later), await ReadNamedAsync(shop));
        Assert.Equal(Range(2, later).Prepend(0), (await ReadNamedAsync(billing)).Order());
        Assert.Equal(Range(-1, later + 3), (await ListAsync(shop)).Order());
    }

    [PostgresFact]
    public async Task A_rolling_upgrade_under_load_keeps_every_message_and_the_group()
    {
        await using var old = await CreateOldAsync();
        await using var instances = Upgrade(old);
        ConcurrentDictionary<int, bool> handled = [];
        List<GossipNode> running = [await WorkAsync(old), await WorkAsync(old)];
        using var turn = new SemaphoreSlim(1);
        var (published, isDone) = (0, false);
        var load = Task.Run(async () =>
        {
            while (!Volatile.Read(ref isDone))
            {
                await InTurnAsync(() => PublishAsync(running[published % 2], [published++]));
                await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System);
            }
        });

        foreach (var index in (int[])[0, 1])
        {
            var (replaced, added) = (running[index], await WorkAsync(instances));
            Assert.NotEqual(replaced.Did, added.Did);
            await InTurnAsync(() => Task.FromResult(running[index] = added));
            var last = published + 10;
            await Instances.UntilAsync(() => handled.ContainsKey(last), "The group stands still.");
            await replaced.DisposeAsync();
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

        async Task<GossipNode> WorkAsync(Instances release)
        {
            var node = await release.StartAsync();
            await node.Groups.JoinAsync<Order>(Topic, "mail", (order, _) =>
                Task.FromResult(handled[order.Value.Number] = true));
            return node;
        }
    }

    [PostgresFact]
    public async Task The_last_messages_of_an_old_instance_without_a_route_are_imported()
    {
        await using var old = await CreateOldAsync();
        await using var instances = Upgrade(old);
        var former = await old.StartAsync(Apart(Shop));
        await PublishAsync(former, [1]);
        var node = await instances.StartAsync(Apart(Shop));

        await PublishAsync(former, [2]);
        await former.PublishAsync("invoices", new Order(3));
        await former.DisposeAsync();

        Assert.Equal([1, 2], await Instances.ReadAsync(node, 2));
        Assert.Equal([3], await Instances.ReadAsync(node, 1, "invoices"));
    }

    [PostgresFact]
    public async Task Tables_are_dropped_a_day_after_their_own_application_has_imported_them()
    {
        await using var old = await WriteInTwoOrdersAsync();
        await old.QueryAsync("UPDATE gossip_seats.seats SET used_at = now() - interval '3 days'");
        await using var instances = Upgrade(old);
        var shop = await instances.StartAsync();
        await UntilAsync("SELECT count(*) = 1 FROM gossip_seats.meta WHERE key = 'import-done'");
        Assert.Equal("seat1_entries seat2_entries", await ListOldTablesAsync());

        await old.QueryAsync("""
            UPDATE gossip_seats.meta SET value = split_part(value, ' ', 1) || ' '
                || split_part(value, ' ', 2)::bigint - 86400000 WHERE key = 'import-done'
            """);

        await UntilAsync("SELECT format = 100 FROM gossip_seats.seats WHERE id = 1");
        Assert.Equal("seat2_entries", await ListOldTablesAsync());
        await shop.DisposeAsync();
        await ExpectTwoOrdersAsync(instances);

        Task<object?> ListOldTablesAsync() => old.QueryAsync(
            "SELECT string_agg(tablename, ' ' ORDER BY tablename) FROM pg_tables "
            + "WHERE tablename ~ '^seat[0-9]+_entries$'");

        Task UntilAsync(string sql) =>
            Cluster.UntilAsync(async () => await old.QueryAsync(sql) is true, () => sql);
    }

    [PostgresFact]
    public async Task A_seat_with_a_damaged_entry_is_reported_and_kept_until_that_is_repaired()
    {
        await using var old = await CreateOldAsync();
        await using var instances = Upgrade(old);
        var former = await old.StartAsync(Apart(Shop));
        var node = await instances.StartAsync(Apart(Shop));
        await PublishAsync(former, [1]);
        const string Flip = "UPDATE gossip_seats.seat1_entries SET checksum = checksum # 1";
        await old.QueryAsync(Flip);

        await former.DisposeAsync();

        await Instances.UntilAsync(
            () => instances.Warnings.With("Its tables are kept") is not [], "There is no report.");
        Assert.Null(await old.QueryAsync(
            "SELECT 1 FROM gossip_seats.meta WHERE key = 'import-done'"));
        await old.QueryAsync(Flip);
        Assert.Equal([1], await Instances.ReadAsync(node, 1));
    }

    [PostgresFact]
    public async Task The_next_instance_recognizes_retries_and_makes_the_pending_calls()
    {
        await using var old = await CreateOldAsync();
        var former = await old.StartAsync();
        PublishOptions[] retried = [new() { Key = new("key") }, new() { MessageId = "id" }];
        var receipts = await PublishWithAsync(former);
        var failing = new Notifier { FailsFor = "pending" };
        var entities = await former.AttachEntitiesAsync(new("marks"), failing);
        await entities.AskAsync<int>("done", new Mark());
        await entities.AskAsync<int>("pending", new Mark());
        await Instances.UntilAsync(() => failing.Called.Contains("pending"), "It was not called.");
        await former.DisposeAsync();

        await using var instances = Upgrade(old);
        var node = await instances.StartAsync();
        var notifier = new Notifier();
        await node.AttachEntitiesAsync(new("marks"), notifier);

        Assert.Equal(receipts, await PublishWithAsync(node));
        Assert.Equal(2, await Instances.CountAsync(node));
        await Instances.UntilAsync(() => !notifier.Called.IsEmpty, "The call was lost.");
        Assert.Equal(["pending"], notifier.Called);

        async Task<string[]> PublishWithAsync(GossipNode by) =>
        [
            (await by.PublishAsync(Topic, new Order(1), retried[0])).Id,
            (await by.PublishAsync(Topic, new Order(2), retried[1])).Id,
        ];
    }

    [PostgresFact]
    public async Task Seats_in_several_regions_are_refused_and_stay_usable()
    {
        await using var old = await CreateOldAsync();
        var east = await old.StartAsync(options => options with { Region = "east" });
        var west = await old.StartAsync(options => options with { Region = "west" });
        await PublishAsync(east, [1]);
        await StopTogetherAsync(east, west);
        await using var instances = Upgrade(old);

        var refusal = await Assert.ThrowsAsync<GossipException>(() => instances.StartAsync());

        Assert.Contains("different regions", refusal.Message, StringComparison.Ordinal);
        Assert.Equal([1], await Instances.ReadAsync(await old.StartAsync(), 1));
    }

    private static IEnumerable<int> Range(int first, int count) => Enumerable.Range(first, count);

    private static Instances Upgrade(Instances old) => new(old.Database);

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

    /// <summary>Otherwise one would read the other's vacant seat, and give it all that it has.
    /// </summary>
    private static Task StopTogetherAsync(params GossipNode[] nodes) =>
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

    private async Task<Instances> CreateOldAsync() =>
        new(await server.CreateDatabaseAsync());

    /// <summary>
    /// Leaves two applications whose readers have handled only their own five orders. So one of
    /// them has handled the end of the shared order, and not its beginning.
    /// </summary>
    private async Task<Instances> WriteInTwoOrdersAsync()
    {
        var old = await CreateOldAsync();
        GossipNode[] nodes =
            [await old.StartAsync(Apart(Shop)), await old.StartAsync(Apart(Billing))];
        await Task.WhenAll(nodes.Select(async (node, index) =>
        {
            var first = (index * 5) + 1;
            await PublishAsync(node, Range(first, 3));
            var last = await node.PublishManyAsync<Order>(Topic, [new(first + 3), new(first + 4)]);
            await AcknowledgeAllAsync(node);
            await (await node.SubscribeAsync(Name, "partly", reader: null))
                .ResetAsync(last[0].Position.Position, index: 0);
            await ListAsync(node, storedEvent: (index + 1) * 100);
        }));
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

    [EventName("mark")]
    private sealed record Mark;

    private sealed class Notifier : ReplicatedEntity<Mark, Mark, int>
    {
        public ConcurrentQueue<string> Called { get; } = [];

        public string? FailsFor { get; init; }

        protected internal override int Empty => 0;

        protected internal override Decision Decide(int state, Mark command) => Store(command);

        protected internal override int Apply(int state, Mark change, EventContext context) => 1;

        protected internal override Task OnStoredAsync(
            StoredEvent<Mark, int> stored, CancellationToken stop)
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
                    InSmallSteps(options, application), new(), this,
                    TimeProvider.System);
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
