using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Query;
using Gossip.Actors;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Npgsql;

namespace Gossip.Tests.Adapters;

/// <summary>
/// Runs an outbox on PostgreSQL, where a commit can stall while later ones succeed. The outbox's
/// clock moves only when a test moves it.
/// </summary>
[Slow]
public sealed class OutboxPostgresTests(PostgresServer server)
    : IClassFixture<PostgresServer>, IAsyncLifetime
{
    private const string Records = "FROM journal WHERE persistence_id = 'gossip-outbox-orders'";

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(10);

    private readonly Cluster _cluster = new();
    private readonly SetClock _clock = new();
    private readonly List<ActorSystem> _systems = [];
    private readonly ConcurrentQueue<object> _mapped = new();
    private string _database = "";
    private GossipNode _node = null!;
    private ActorSystem _shop = null!;

    public async Task InitializeAsync()
    {
        _database = await server.CreateDatabaseAsync();
        _node = await _cluster.StartAsync("a", null);
        _shop = StartSystem();
        await OutboxTests.StoreAsync(_shop, "a", "a1");
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_systems.Select(system => system.Terminate()));
        await _cluster.DisposeAsync();
    }

    [StoreFact]
    public async Task A_late_event_is_published_before_the_next_event_of_its_actor()
    {
        StartOutbox(Window);
        await PassStalledCommitAsync("late+split");

        await OutboxTests.StoreAsync(_shop, "slow", "untagged", "next");

        await ExpectAsync("a1", "a2", "late", "split", "next");
    }

    [StoreFact]
    public async Task Without_a_window_a_late_event_is_skipped()
    {
        StartOutbox(TimeSpan.Zero);
        await PassStalledCommitAsync("late");

        await OutboxTests.StoreAsync(_shop, "slow", "next");

        await ExpectAsync("a1", "a2", "next");
    }

    [StoreFact]
    public async Task A_late_event_without_a_successor_is_published_while_the_outbox_is_idle()
    {
        StartOutbox(Window);
        await PassStalledCommitAsync("late");

        _clock.Advance(Window / 20);

        await ExpectAsync("a1", "a2", "late");
    }

    [StoreFact]
    public async Task A_late_event_is_published_once_across_restarts()
    {
        var outbox = StartOutbox(Window);
        await PassStalledCommitAsync("late", async () =>
        {
            // The gap is then in neither the last record nor the last range of offsets.
            await OutboxTests.StoreAsync(_shop, "a", "a3");
            await StopAfterAsync(outbox, "a", 3);
        });

        _clock.Advance(Window / 2);
        outbox = StartOutbox(Window);
        await ExpectAsync("a1", "a2", "a3", "late");
        await OutboxTests.StoreAsync(_shop, "a", "a4");
        await StopAfterAsync(outbox, "a", 4);

        _mapped.Clear();
        _clock.Advance(Window * 2);
        outbox = StartOutbox(Window);
        await OutboxTests.StoreAsync(_shop, "a", "a5");
        await StopAfterAsync(outbox, "a", 5);

        Assert.Equal(["a5"], _mapped);
        await ExpectAsync("a1", "a2", "a3", "late", "a4", "a5");
    }

    [StoreFact]
    public async Task A_start_reads_only_the_last_progress_and_none_is_deleted()
    {
        // Release 0.2.0 deleted its old progress when it stored the hundredth.
        await OutboxTests.StoreAsync(
            _shop, "gossip-outbox-orders", [.. Enumerable.Repeat("unreadable", 98), "1 none 1 1"]);
        var outbox = StartOutbox(Window);
        for (var i = 2; i <= 4; i++)
        {
            await OutboxTests.StoreAsync(_shop, "a", $"a{i}");
            await RecordedAsync("a", i);
        }

        await outbox.GracefulStop(Deadline);
        await ExpectAsync("a2", "a3", "a4");
        Assert.Equal(
            true,
            await QueryAsync($"SELECT count(*) = max(sequence_number) {Records} AND NOT deleted"));
    }

    [StoreFact]
    public async Task The_batch_that_the_last_release_did_not_record_keeps_its_headers()
    {
        await OutboxTests.StoreAsync(_shop, "gossip-outbox-orders", "1 none 1 1");
        await OutboxTests.StoreAsync(_shop, "a", "a2");

        // That release published the event on a node that is not connected yet.
        var old = await _cluster.StartAsync("old", null);
        var id = (string)(await QueryAsync(
            "SELECT 'outbox/orders/' || ordering || '/1/' || created FROM journal "
            + "WHERE persistence_id = 'a' AND sequence_number = 2"))!;
        await old.PublishAsync("news", "a2", OutboxTests.FormerOptions(id, "a", 2));
        StartOutbox(Window);
        await RecordedAsync("a", 2);
        old.Discover(_node.Address!);
        await Cluster.ConvergeAsync(2, old, _node);
        await OutboxTests.StoreAsync(_shop, "a", "a3");

        var read = await ReadAsync(2);
        Assert.Equal(["a2", "a3"], read.Select(message => message.Value));
        Assert.Equal([null, "a"], read.Select(m => m.Headers.GetValueOrDefault("partition-key")));
    }

    /// <summary>Commits an event of the actor "slow" after the outbox has passed it.</summary>
    private async Task PassStalledCommitAsync(string stalled, Func<Task>? meanwhile = null)
    {
        await QueryAsync("""
            CREATE FUNCTION stall() RETURNS trigger LANGUAGE plpgsql
                AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NULL; END';
            CREATE TRIGGER stall AFTER INSERT ON journal
                FOR EACH ROW WHEN (NEW.persistence_id = 'slow') EXECUTE FUNCTION stall()
            """);
        Task writing;
        await using (var holder = new NpgsqlConnection($"{_database};Pooling=false"))
        {
            await holder.OpenAsync();
            await using var hold = new NpgsqlCommand("SELECT pg_advisory_lock(1)", holder);
            await hold.ExecuteNonQueryAsync();

            // A journal writes in order, so the stalled write needs one of its own.
            writing = OutboxTests.StoreAsync(StartSystem(), "slow", stalled);
            await UntilAsync(
                "SELECT count(*) > 0 FROM pg_locks WHERE locktype = 'advisory' AND NOT granted");
            await OutboxTests.StoreAsync(_shop, "a", "a2");
            await RecordedAsync("a", 2);
            await (meanwhile?.Invoke() ?? Task.CompletedTask);
        }

        await writing;
    }

    private IActorRef StartOutbox(TimeSpan window) => _shop.ActorOf(GossipOutbox.Props(
        _node,
        new()
        {
            Name = "orders",
            Tag = "order",
            Topic = "news",
            ReadJournal = system => system.ReadJournalFor<IEventsByTagQuery>(OutboxTests.Query),
            MessageOf = envelope =>
            {
                _mapped.Enqueue(envelope.Event);
                return envelope.Event;
            },
            LateCommitWindow = window,
            Time = _clock,
        }));

    private async Task StopAfterAsync(IActorRef outbox, string actor, int sequenceNr)
    {
        await RecordedAsync(actor, sequenceNr);
        await outbox.GracefulStop(Deadline);
    }

    /// <summary>Waits until the outbox has stored the offset of an event as its progress.</summary>
    private Task RecordedAsync(string actor, int sequenceNr) => UntilAsync($"""
        SELECT count(*) > 0 {Records} AND encode(message, 'escape') LIKE '%2;1 % ' || (
            SELECT ordering FROM journal
            WHERE persistence_id = '{actor}' AND sequence_number = {sequenceNr}) || ' 1;%'
        """);

    private async Task ExpectAsync(params string[] messages)
    {
        await ReadAsync(messages.Length);
        Assert.Equal(messages, await Cluster.ReadAllAsync(_node));
    }

    private async Task<List<Message<string>>> ReadAsync(int count)
    {
        using var deadline = new CancellationTokenSource(Deadline, TimeProvider.System);
        return await _node.SubscribeAsync<string>("news", cancellationToken: deadline.Token)
            .Take(count).ToListAsync(deadline.Token);
    }

    private Task<object?> QueryAsync(string sql) => PostgresServer.QueryAsync(_database, sql);

    private Task UntilAsync(string sql) =>
        Cluster.UntilAsync(async () => await QueryAsync(sql) is true, () => sql);

    private ActorSystem StartSystem()
    {
        var settings = ConfigurationFactory
            .ParseString($"{OutboxTests.Query}.journal-sequence-retrieval.max-tries = 2")
            .WithFallback(OutboxTests.Settings("PostgreSQL", _database));
        _systems.Add(ActorSystem.Create("shop", settings));
        return _systems[^1];
    }

    private sealed class SetClock : TimeProvider
    {
        private long _milliseconds = TimeSpan.MillisecondsPerDay;

        public void Advance(TimeSpan time) =>
            Interlocked.Add(ref _milliseconds, (long)time.TotalMilliseconds);

        public override DateTimeOffset GetUtcNow() =>
            DateTimeOffset.FromUnixTimeMilliseconds(Interlocked.Read(ref _milliseconds));
    }
}
