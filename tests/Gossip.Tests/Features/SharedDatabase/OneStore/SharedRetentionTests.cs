using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Deletion;
using Gossip.Actors.Storage;
using Gossip.Simulation.Scenarios;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using static Gossip.Tests.Seats.Instances;

namespace Gossip.Tests.Seats;

/// <summary>What instances and applications delete from the tables that they share.</summary>
[Row("G56")]
[Slow]
public sealed class SharedRetentionTests(PostgresServer server)
    : IClassFixture<PostgresServer>, IAsyncLifetime
{
    private static readonly GossipRetentionOptions Unlimited = new()
    {
        Grace = TimeSpan.Zero,
        SweepInterval = TimeSpan.FromMilliseconds(200),
    };

    private static readonly GossipRetentionOptions Short =
        Unlimited with { Keep = TimeSpan.FromMilliseconds(100) };

    private Instances _shop = null!;
    private int _probes;

    public async Task InitializeAsync() => _shop = await CreateAsync(server);

    public async Task DisposeAsync() => await _shop.DisposeAsync();

    [StoreFact]
    public async Task Nothing_is_lost_that_another_application_keeps_until_its_limit_is_as_short()
    {
        var audit = await StartAsync("audit", Unlimited);
        var shop = await StartAsync("shop", Short);
        await PublishAsync(shop, 5);

        await UntilOverriddenAsync(shop, by: "audit");
        await SweepAsync(shop);
        Assert.Equal([0, 1, 2, 3, 4], await ReadAsync(audit, 5));
        Assert.Empty(audit.Problems.Read());

        await audit.DisposeAsync();
        await StartAsync("audit", Short);
        await UntilStoredAsync(1);
        await UntilOverriddenAsync(shop, by: null);
    }

    [StoreFact]
    public async Task Nothing_is_lost_that_an_absent_application_keeps_until_it_is_forgotten()
    {
        var audit = await StartAsync("audit", Unlimited);
        var shop = await StartAsync("shop", Short);
        await audit.PublishAsync("private", new Order(1));
        await PublishAsync(shop, 5);
        await AssertRefusedAsync("removal-refused", shop.ForgetApplicationAsync("audit"), "Stop");
        await audit.DisposeAsync();

        await UntilAsync(
            () => shop.Problems.Read().Any(problem =>
                problem.Remedy.EndsWith("forget-application audit", StringComparison.Ordinal)),
            "No problem names the remedy.");
        await SweepAsync(shop);
        Assert.Equal(5, await CountStoredAsync());

        await AssertRefusedAsync("removal-refused", shop.ForgetApplicationAsync("adit"), "'audit'");
        await AssertRefusedAsync("force-required", shop.ForgetApplicationAsync("audit"), "private");
        Assert.Equal(5, await CountStoredAsync());
        await shop.ForgetApplicationAsync("audit", force: true);
        await UntilStoredAsync(1);
        await UntilStoredAsync(0, "private");
        await UntilOverriddenAsync(shop, by: null);
    }

    [StoreFact]
    public async Task A_mere_publisher_applies_the_limit_of_an_absent_reader()
    {
        var job = await StartAsync("job", Unlimited);
        await PublishAsync(job, 5);
        await job.DisposeAsync();

        var reader = await StartAsync("reader", Short);
        await UntilStoredAsync(1);
        Assert.Empty(reader.Problems.Read());
        await reader.DisposeAsync();

        await PublishAsync(await StartAsync("job", Unlimited), 5);
        await UntilStoredAsync(1);
    }

    [StoreFact]
    public async Task Nothing_is_lost_to_a_publisher_that_has_once_read_the_topic()
    {
        var both = await StartAsync("both", Unlimited);
        await PublishAsync(both, 5);
        await ReadAsync(both, 5);
        await both.DisposeAsync();
        await StartAsync("both", Unlimited);

        var shop = await StartAsync("shop", Short);
        await UntilOverriddenAsync(shop, by: "both");
        await SweepAsync(shop);

        Assert.Equal(5, await CountStoredAsync());
    }

    [StoreFact]
    public async Task A_shorter_limit_applies_when_the_deployment_has_left_the_old_seat_vacant()
    {
        var old = await StartAsync("shop", Unlimited);
        var next = await StartAsync("shop", Unlimited with
        {
            Topics = [new(Topic) { Keep = Short.Keep }],
        });
        await PublishAsync(old, 5);
        await ReadAsync(old, 5);

        await old.DisposeAsync();

        await UntilStoredAsync(1);
        Assert.Empty(next.Problems.Read());
    }

    [StoreFact]
    public async Task Nothing_is_lost_that_an_actor_of_another_instance_has_not_saved()
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var (slow, other) = (await StartAsync("counter", Short), await StartAsync("shop", Short));
        await slow.AttachAsync(Topic, "count", () => new Counter(gate.Task));
        await UntilHeldAsync(other, HoldKind.Actors);
        await PublishAsync(other, 5);

        await SweepAsync(other);
        Assert.Equal(5, await CountStoredAsync());

        gate.SetResult();
        await UntilStoredAsync(1);
        await slow.DisposeAsync();
        var restarted = await StartAsync("counter", Short);
        var counter = new TaskCompletionSource<int>();
        await restarted.AttachAsync(Topic, "count", () => new Counter(gate.Task, counter));
        await other.PublishAsync(Topic, new Order(-1));
        Assert.Equal(6, await counter.Task.WaitAsync(TimeSpan.FromMinutes(2)));
    }

    [StoreFact]
    public async Task An_instance_releases_nothing_before_its_actor_is_attached()
    {
        var previous = await StartAsync("counter", Unlimited);
        await previous.AttachAsync(Topic, "count", () => new Counter(Task.CompletedTask));
        await PublishAsync(previous, 5);
        await Cluster.UntilAsync(
            async () => await _shop.QueryAsync(
                "SELECT count(*) FROM gossip_seats.meta WHERE key LIKE 'actor:%'") is 1L,
            () => "The actor is not recorded.");
        await previous.DisposeAsync();

        var next = await StartAsync("counter", Short);
        SeatTerms? terms = null;
        await Cluster.UntilAsync(
            async () => (terms = (await ReadTermsAsync(next)).Single()) is { IsBounded: true },
            () => "The instance has not stored its limit.");
        Assert.Equal(0, terms?.Find(HoldKind.Actors)?.End);

        await next.AttachAsync(Topic, "count", () => new Counter(Task.CompletedTask));
        await UntilStoredAsync(1);
    }

    [StoreFact]
    public async Task Steady_traffic_rewrites_no_terms()
    {
        const string Versions = "SELECT string_agg(xmin::text, ',' ORDER BY seat) "
            + "FROM gossip_seats.retention_terms "
            + $"WHERE topic = (SELECT number FROM gossip_seats.topics WHERE name = '{Topic}')";
        var month = Short with { Topics = [new(Topic) { Keep = TimeSpan.FromDays(30) }] };
        GossipNode[] nodes = [await StartAsync("shop", month), await StartAsync("shop", month)];
        foreach (var node in nodes)
        {
            await PublishAsync(node, 1);
        }

        foreach (var node in nodes)
        {
            await node.AttachAsync(Topic, "count", () => new Counter(Task.CompletedTask));
        }

        await Cluster.UntilAsync(
            async () => (await ReadTermsAsync(nodes[0])).All(terms =>
                terms?.Find(HoldKind.Actors)?.End == 2 && terms.Has(SeatTraits.Publishes)),
            () => "The actors have released nothing.");
        var before = await _shop.QueryAsync(Versions);

        await Task.WhenAll(nodes.Select(node => PublishAsync(node, 20)));
        await SweepAsync(nodes[0]);

        Assert.Equal(before, await _shop.QueryAsync(Versions));
    }

    [StoreFact]
    public async Task Latest_values_are_compacted_and_none_is_lost_to_the_limit_of_another()
    {
        var prices = await StartAsync("prices", Unlimited);
        var shop = await StartAsync("shop", Short);
        var values = await prices.OpenLatestAsync<Order>(Topic);
        await UntilHeldAsync(shop, HoldKind.Latest);
        foreach (var number in Enumerable.Range(0, 5))
        {
            await values.PutAsync($"key{number}", new(number));
        }

        await SweepAsync(shop);
        Assert.Equal(5, await CountStoredAsync());
        await AssertRefusedAsync("removal-refused", shop.PurgeTopicAsync(Topic, true), "'prices'");

        await values.SnapshotAsync();
        await UntilStoredAsync(1);
        await prices.DisposeAsync();
        values = await (await StartAsync("prices", Unlimited)).OpenLatestAsync<Order>(Topic);
        Assert.Equal([0, 1, 2, 3, 4], (await values.ListAsync()).Select(v => v.Value.Number));
    }

    [StoreFact]
    public async Task No_event_of_an_entity_is_lost_to_the_limit_of_another_application()
    {
        var (notes, shop) = (await StartAsync("notes", Unlimited), await StartAsync("shop", Short));
        var entities =
            await notes.AttachEntitiesAsync(new TopicName(Topic), new Notebook(), default);
        foreach (var word in new[] { "a", "b", "c" })
        {
            await entities.AskAsync<EntityReply>(
                new("17", new Note(word)) { WithPosition = true }, default);
        }

        await notes.DisposeAsync();
        await SweepAsync(shop);

        Assert.Equal(3, await CountStoredAsync());
    }

    [StoreFact]
    public async Task A_purge_loses_nothing_that_another_application_protects_or_has_not_read()
    {
        var audit = await StartAsync("audit", Unlimited with { Protected = [new(Topic)] });
        var shop = await StartAsync("shop", Unlimited);
        await PublishAsync(shop, 5);
        await ReadAsync(audit, 5);
        await (await audit.SubscribeAsync(new TopicName(Topic), "ledger")).AcknowledgeAsync(2);
        await audit.DisposeAsync();
        await AssertRefusedAsync("removal-refused", shop.PurgeTopicAsync(Topic, true), "'audit'");

        audit = await StartAsync("audit", Unlimited);
        await audit.AttachAsync(Topic, "count", () => new Counter(Task.CompletedTask));
        await UntilHeldAsync(shop, HoldKind.Actors);
        await AssertRefusedAsync(
            "force-required", shop.PurgeTopicAsync(Topic), "topic actors of 'audit'",
            "'ledger' of 'audit' has not acknowledged 3", "no connected peer holds 5");
        Assert.Equal(5, await CountStoredAsync());

        await shop.PurgeTopicAsync(Topic, force: true);
        Assert.Equal(0, await CountStoredAsync());
        Assert.Contains(await ReadTermsAsync(shop), seat => seat?.Find(HoldKind.Actors)?.End == 5);
    }

    [StoreTheory]
    [InlineData(-72)]
    [InlineData(72)]
    public async Task A_wrong_clock_on_one_instance_loses_nothing_and_keeps_nothing(int hours)
    {
        var wrong = new ShiftedClock { Shift = TimeSpan.FromHours(hours) };
        var writer = await StartAsync("shop", Unlimited, wrong);
        await PublishAsync(writer, 5);
        await writer.DisposeAsync();

        foreach (var clock in new ShiftedClock[] { new(), new() { Shift = -wrong.Shift } })
        {
            var node = await StartBelievedAsync(clock);
            Assert.Equal(5, await CountStoredAsync());
            await node.DisposeAsync();
        }

        await _shop.QueryAsync("UPDATE gossip_seats.entries SET arrival = arrival - 7200000");
        await StartBelievedAsync(wrong);
        await UntilStoredAsync(1);
    }

    [StoreFact]
    public async Task A_jump_of_the_servers_clock_loses_nothing()
    {
        const long Week = 7 * TimeSpan.MillisecondsPerDay;
        var writer = await StartAsync(
            "shop", Short with { Topics = [new(Topic) { Keep = TimeSpan.Zero }] });
        await PublishAsync(writer, 5);
        await SweepAsync(writer);
        await writer.DisposeAsync();

        await _shop.QueryAsync(
            $"UPDATE gossip_seats.entries SET arrival = arrival - {Week}; "
            + $"UPDATE gossip_seats.store_clock SET seen = seen - {Week}");
        await StartBelievedAsync(new());

        Assert.Equal(5, await CountStoredAsync());
        Assert.Equal(1L, await _shop.QueryAsync(
            "SELECT count(*) FROM gossip_seats.clock_leaps WHERE shift > 0"));
    }

    [StoreFact]
    public async Task A_publish_key_is_not_lost_when_the_next_instance_has_another_clock()
    {
        const string Age = "SELECT (extract(epoch FROM now()) * 1000 - max(time))::bigint "
            + "/ 3600000 FROM gossip_seats.keys";
        var clock = new ShiftedClock { Shift = -TimeSpan.FromHours(5) };
        var behind = await StartAsync("shop", Short, clock);
        await behind.PublishAsync(Topic, new Order(1), new() { Key = new("a") });
        await SweepAsync(behind);
        await behind.DisposeAsync();
        Assert.Equal(5L, await _shop.QueryAsync(Age));

        await SweepAsync(await StartAsync("shop", Short));

        Assert.Equal(0L, await _shop.QueryAsync(Age));
    }

    [StoreFact]
    public async Task No_message_id_is_lost_within_the_longest_window_of_the_applications()
    {
        const string Ids = "SELECT count(*) FROM gossip_seats.message_ids";
        var passes = 0;
        var audit =
            await StartAsync("audit", Short with { MessageIdWindow = TimeSpan.FromDays(7) });
        var shop = await StartAsync("shop", Short, parts: new()
        {
            DecorateJob = job => job.Name != "message-ids" ? job : job with
            {
                FirstDelay = default,
                Interval = Short.SweepInterval,
                Run = async stop =>
                {
                    await job.Run(stop);
                    Interlocked.Increment(ref passes);
                },
            },
        });
        await shop.PublishAsync(Topic, new Order(1), new() { MessageId = "a" });
        await PublishAsync(shop, 1);
        await UntilStoredAsync(1);
        await audit.DisposeAsync();

        await _shop.QueryAsync("UPDATE gossip_seats.message_ids SET time = time - 5 * 86400000");
        var awaited = Volatile.Read(ref passes) + 2;
        await UntilAsync(() => Volatile.Read(ref passes) >= awaited, "No ids are expired.");
        Assert.Equal(1L, await _shop.QueryAsync(Ids));

        await _shop.QueryAsync("UPDATE gossip_seats.message_ids SET time = time - 5 * 86400000");
        await Cluster.UntilAsync(
            async () => await _shop.QueryAsync(Ids) is 0L, () => "The id stays.");
    }

    [StoreFact]
    public async Task An_entry_is_not_lost_before_a_peer_outside_the_database_holds_it()
    {
        var news = Cluster.Topic.Value;
        await using var disks = new Cluster();

        // A longer limit for one topic replaces the general one, and waits for peers.
        var sparing = Short with { Topics = [new(news) { Keep = 2 * Short.Keep }] };
        await (await _shop.StartAsync(OneStoreTests.InNetworkOfDisks)).DisposeAsync();
        var secret = await OneStoreTests.WriteSecretAsync(_shop, disks);
        var nodes = await OneStoreTests.StartConnectedAsync(_shop, 2, options =>
            OneStoreTests.InNetworkOfDisks(options) with
            {
                Retention = sparing,
                MemberSecretFile = secret,
            });
        await PublishAsync(nodes[0], 5, news);
        await Cluster.CompareAsync(nodes[0], peers: 1);
        await SweepAsync(nodes[0]);
        Assert.Equal(5, await CountStoredAsync(news));

        var disk = await disks.StartAsync("a", o => o with { MemberSecretFile = secret }, nodes[1]);

        await UntilStoredAsync(1, news);
        await Cluster.ConvergeAsync(5, disk);
    }

    [StoreTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_first_copy_loses_no_history_that_another_application_wants(bool isWanted)
    {
        var (news, clock) = (Cluster.Topic.Value, new ShiftedClock());
        await using var disks = new Cluster { Time = _ => clock };
        await (await _shop.StartAsync(options => OneStoreTests.InNetworkOfDisks(options) with
        {
            ApplicationName = "audit",
            Topics = isWanted ? [Cluster.Topic] : [],
        })).DisposeAsync();
        var secret = await OneStoreTests.WriteSecretAsync(_shop, disks);
        var disk = await disks.StartAsync("a", o => o with { MemberSecretFile = secret });
        for (var i = 0; i < 10; i++)
        {
            await Cluster.PublishAsync(disk, new('x', 10_000));
            clock.Skip(TimeSpan.FromSeconds(2));
        }

        var small = await _shop.StartAsync(options => OneStoreTests.InNetworkOfDisks(options) with
        {
            Retention = new() { Topics = [new(news) { BytesMax = 35_000 }] },
            MemberSecretFile = secret,
            Bootstrap = [disk.Address!],
        });
        await Cluster.CompareAsync(small, peers: 1);

        await UntilStoredAsync(isWanted ? 10 : 3, news);
        Assert.Equal(isWanted ? 10 : 3, (await Cluster.StatusAsync(small)).Position);
    }

    private static async Task PublishAsync(GossipNode node, int count, string topic = Topic)
    {
        foreach (var number in Enumerable.Range(0, count))
        {
            await node.PublishAsync(topic, new Order(number));
        }
    }

    private static async Task AssertRefusedAsync(string code, Task call, params string[] parts)
    {
        var refusal = await Assert.ThrowsAsync<GossipException>(() => call);
        Assert.Equal(code, refusal.Code);
        Assert.All(parts, part => Assert.Contains(part, refusal.Message, StringComparison.Ordinal));
    }

    private static Task UntilOverriddenAsync(GossipNode node, string? by) => UntilAsync(
        () => node.Problems.Read().SingleOrDefault(p => p.Code == "retention-overridden")?.Subject
            == by,
        $"The problem does not name '{by}'.");

    private static async Task<List<SeatTerms?>> ReadTermsAsync(GossipNode node) =>
    [
        .. (await StoreOf(node).ReadTermsAsync(new TopicRef(Topic).Id, default))
            .SelectMany(topic => topic, (_, seat) => seat.Terms),
    ];

    private static Task UntilHeldAsync(GossipNode node, HoldKind kind) => Cluster.UntilAsync(
        async () => (await ReadTermsAsync(node)).Exists(terms => terms?.Find(kind) is not null),
        () => $"No seat has a hold for {kind}.");

    private Task<GossipNode> StartAsync(
        string application, GossipRetentionOptions retention, TimeProvider? time = null,
        GossipDependencies? parts = null) => _shop.StartAsync(
        options => options with
        {
            ApplicationName = application,
            Retention = retention,
            Topics = [new(Topic)],
        },
        parts, time);

    /// <summary>Starts an instance that keeps an hour, and has run long enough to apply that.
    /// </summary>
    private async Task<GossipNode> StartBelievedAsync(ShiftedClock clock)
    {
        var node = await StartAsync(
            "shop", Short with { Topics = [new(Topic) { Keep = TimeSpan.FromHours(1) }] }, clock);
        await SweepAsync(node);
        clock.Skip(TimeSpan.FromSeconds(61));
        await SweepAsync(node);
        return node;
    }

    /// <summary>
    /// Returns when an instance has deleted entries that are newer than all others, in several
    /// sweeps, so that it has had its turn. It uses a topic that no other application has.
    /// </summary>
    private async Task SweepAsync(GossipNode node)
    {
        var probe = $"probe/{Interlocked.Increment(ref _probes)}";
        for (var sweep = 0; sweep < 6; sweep++)
        {
            await PublishAsync(node, 2, probe);
            await UntilStoredAsync(1, probe);
        }
    }

    /// <summary>Counts messages, because an author can add entries that have none.</summary>
    private Task<long> CountStoredAsync(string topic = Topic) =>
        AggregateAsync("coalesce(sum(e.payload_count), 0)::bigint", topic);

    private async Task<long> AggregateAsync(string value, string topic) =>
        (long)(await _shop.QueryAsync(
            $"SELECT {value} FROM gossip_seats.entries e JOIN gossip_seats.topics t "
            + $"ON t.number = e.topic WHERE t.name = '{topic}'"))!;

    private Task UntilStoredAsync(long entries, string topic = Topic)
    {
        var found = 0L;
        return Cluster.UntilAsync(
            async () => (found = await AggregateAsync("count(*)", topic)) == entries,
            () => $"Topic '{topic}' has {found} entries instead of {entries}.");
    }

    /// <summary>Counts messages once a gate has opened, and reports at the number -1.</summary>
    private sealed class Counter : TopicActor
    {
        private readonly Task _gate;
        private readonly TaskCompletionSource<int>? _last;
        private int _count;

        public Counter(Task gate, TaskCompletionSource<int>? last = null)
        {
            (_gate, _last) = (gate, last);
            State(() => _count, count => _count = count);
        }

        protected override async Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop)
        {
            await _gate.WaitAsync(stop);
            _count += entry.Payloads.Length;
            if (entry.Payloads.Any(payload => payload.Data.Span.IndexOf("-1"u8) >= 0))
            {
                _last?.TrySetResult(_count);
            }
        }
    }
}
