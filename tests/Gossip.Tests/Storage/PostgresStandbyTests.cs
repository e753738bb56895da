using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Storage;

/// <summary>
/// The server requires a synchronous standby that does not exist. These tests cancel each commit
/// that waits for it, as Npgsql does at its timeout, so they depend on no clock.
/// </summary>
[Row("E1")]
[Slow]
public sealed class PostgresStandbyTests(PostgresServer server)
    : IClassFixture<PostgresServer>, IAsyncLifetime
{
    private const string Unconfirmed = "No synchronous standby confirmed";

    private readonly TestDirectory _directory = new();
    private string _database = "";
    private Func<Task>? _endOutage;

    public async Task InitializeAsync()
    {
        // The node must see the server's warning although the database suppresses warnings.
        _database = await server.CreateDatabaseAsync();
        var name = await QueryAsync("SELECT current_database()");
        await QueryAsync($"ALTER DATABASE {name} SET client_min_messages = error");
    }

    public async Task DisposeAsync()
    {
        await EndOutageAsync();
        _directory.Dispose();
    }

    [StoreFact]
    public Task A_publish_with_a_key_is_acknowledged_only_when_a_standby_has_it() =>
        PublishThroughOutageAsync(new() { Key = new("order-17") }, "pg_cancel_backend");

    [StoreFact]
    public Task A_publish_with_a_message_id_is_acknowledged_only_when_a_standby_has_it() =>
        PublishThroughOutageAsync(new() { MessageId = "order-17" }, "pg_cancel_backend");

    [StoreFact]
    public Task A_retry_is_not_acknowledged_after_the_waiting_connection_was_ended() =>
        PublishThroughOutageAsync(new() { MessageId = "order-17" }, "pg_terminate_backend");

    [StoreFact]
    public async Task A_write_outside_a_transaction_fails_and_so_does_its_repetition()
    {
        var topic = ((TopicRef)Cluster.Topic).Id;
        await using var store = await PostgresStore.OpenAsync(_database, _directory.Path, default);
        await store.JoinAsync(Cluster.Topic, null, default);
        await QueryAsync("INSERT INTO gossip.meta VALUES('test', '')");
        await BeginOutageAsync("pg_cancel_backend");

        var first = await Assert.ThrowsAsync<StoreException>(DeleteAsync);

        // This one changes no row, so the server would not wait for a standby.
        var second = await Assert.ThrowsAsync<StoreException>(DeleteAsync);
        Assert.True(first.OutcomeUnknown);
        Assert.Contains(Unconfirmed, second.Message, StringComparison.Ordinal);
        Assert.Equal(0, (await store.StatisticsAsync(topic, default)).Entries);
        await EndOutageAsync();
        await UntilSucceedsAsync(DeleteAsync);

        Task DeleteAsync() => store.Writer.WriteAsync(
            (session, _) => session.Run("DELETE FROM meta WHERE key = 'test'"), default);
    }

    [StoreFact]
    public async Task Consumers_can_read_earlier_entries_but_not_one_that_no_standby_has()
    {
        var log = new TestLog(Cluster.Topic, 1);
        await using var store = await PostgresStore.OpenAsync(_database, _directory.Path, default);
        await store.JoinAsync(Cluster.Topic, null, default);
        await store.CommitAsync(log.Append(1, 1, 1), 1, default);
        await BeginOutageAsync("pg_cancel_backend");

        await Assert.ThrowsAsync<StoreException>(
            () => store.CommitAsync(log.Append(2, 2, 2), 1, default));

        Assert.Equal(1, await ReadAsync(after: 0));
        await Assert.ThrowsAsync<StoreException>(() => ReadAsync(after: 1));
        await Assert.ThrowsAsync<StoreException>(() => store.LoadAsync(Cluster.Topic, 2, default));
        await EndOutageAsync();
        await UntilSucceedsAsync(async () => Assert.Equal(2, await ReadAsync(after: 1)));

        async Task<long> ReadAsync(long after) => Assert.Single(
            await store.ReadDeliveredAsync(log.Topic, after, 1, int.MaxValue, default)).Position;
    }

    [StoreFact]
    public async Task An_event_of_a_topic_actor_counts_only_when_a_standby_has_it()
    {
        await using var cluster = new Cluster(new MemoryNetwork(), onDisk: false);
        var node = await cluster.StartAsync("a", o => o with { ActorDatabase = _database });
        var actor = await EventWriter.AttachAsync(cluster, node);
        Assert.Equal("stored", await EventWriter.WriteAsync(actor));
        await BeginOutageAsync("pg_cancel_backend");

        // The failure restarts the actor, perhaps before it can answer. The restart recovers that
        // event, so it must fail too.
        var writing = EventWriter.WriteAsync(actor);
        await Cluster.UntilAsync(
            () => Task.FromResult(IsStored() || node.Actors().Single().LastError?
                .StartsWith($"StoreException: {Unconfirmed}", StringComparison.Ordinal) == true),
            () => $"{node.Actors().Single()}");
        Assert.False(IsStored());
        await EndOutageAsync();
        await Cluster.UntilAsync(
            () => Task.FromResult(node.Actors().Single().State == TopicActorState.Running),
            () => $"{node.Actors().Single()}");
        Assert.Equal("stored", await EventWriter.WriteAsync(actor));

        bool IsStored() => writing is { IsCompletedSuccessfully: true, Result: "stored" };
    }

    private static Task UntilSucceedsAsync(Func<Task> call)
    {
        Exception? failure = null;
        return Cluster.UntilAsync(
            async () => (failure = await Record.ExceptionAsync(call)) is null, () => $"{failure}");
    }

    private async Task PublishThroughOutageAsync(PublishOptions options, string interrupt)
    {
        await using var cluster = new Cluster(new MemoryNetwork());
        var node = await cluster.StartAsync("a", o => o with { Database = _database });
        await Cluster.PublishAsync(node, "before");
        await BeginOutageAsync(interrupt);

        // Another write of the node may fail first, and then this one is refused unwritten.
        await Assert.ThrowsAsync<GossipException>(PublishAsync);
        for (var retry = 0; retry < 3; retry++)
        {
            await Assert.ThrowsAsync<GossipException>(PublishAsync);
            Assert.NotEmpty(await node.CheckAsync(default));
        }

        await EndOutageAsync();
        await UntilSucceedsAsync(PublishAsync);
        Assert.Equal(["before", "once"], await Cluster.ReadAllAsync(node));

        Task PublishAsync() =>
            node.PublishAsync(Cluster.Topic, [new Payload("once"u8.ToArray())], options, default);
    }

    /// <summary>Returns when a commit was seen to wait, so the setting has taken effect.</summary>
    private async Task BeginOutageAsync(string interrupt)
    {
        var interruptWaits = $"SELECT count({interrupt}(pid)) FROM pg_stat_activity "
            + "WHERE wait_event = 'SyncRep'";
        await QueryAsync("CREATE TABLE public.probe AS SELECT 0 AS number");
        await SetStandbysAsync("absent");
        for (var hasWaited = false; !hasWaited;)
        {
            var probe = Record.ExceptionAsync(
                () => QueryAsync("UPDATE public.probe SET number = number + 1"));
            while (!probe.IsCompleted)
            {
                hasWaited |= await QueryAsync(interruptWaits) is > 0L;
            }
        }

        var isOver = false;
        var interrupting = Task.Run(async () =>
        {
            while (!Volatile.Read(ref isOver))
            {
                await QueryAsync(interruptWaits);
                await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System);
            }
        });
        _endOutage = async () =>
        {
            Volatile.Write(ref isOver, true);
            await interrupting;
            await SetStandbysAsync("");
        };
    }

    private Task EndOutageAsync() =>
        Interlocked.Exchange(ref _endOutage, null)?.Invoke() ?? Task.CompletedTask;

    private async Task SetStandbysAsync(string names)
    {
        await QueryAsync($"ALTER SYSTEM SET synchronous_standby_names = '{names}'");
        await QueryAsync("SELECT pg_reload_conf()");
    }

    private Task<object?> QueryAsync(string sql) => PostgresServer.QueryAsync(_database, sql);
}
