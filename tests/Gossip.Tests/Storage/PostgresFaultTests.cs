using Gossip.Actors;
using Gossip.Actors.Platform.Files;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Postgres;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Storage;

/// <summary>What only a store behind a connection can suffer.</summary>
[Row("E1")]
[Slow]
public sealed class PostgresFaultTests(PostgresServer server)
    : IClassFixture<PostgresServer>, IAsyncLifetime
{
    private const string EndOthers = "SELECT count(pg_terminate_backend(pid, 60000)) "
        + "FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()";

    private readonly TestDirectory _directory = new();
    private readonly TestLog _log = new(Cluster.Topic, 1);
    private string _database = "";

    public async Task InitializeAsync() => _database = await server.CreateDatabaseAsync();

    public Task DisposeAsync() => Task.Run(_directory.Dispose);

    [StoreFact]
    public async Task A_second_node_on_one_database_is_refused()
    {
        await using var first = await OpenAsync();
        Assert.Equal(StoreFault.Locked, (await FailsAsync(OpenAsync())).Fault);
        await CommitAsync(first, 1);

        await first.DisposeAsync();
        using var other = new TestDirectory();
        var refusal = await FailsAsync(PostgresStore.OpenAsync(_database, other.Path, default));
        Assert.Matches("another data directory", refusal.Message);
    }

    [StoreFact]
    public async Task The_tables_of_a_newer_version_are_refused()
    {
        await (await OpenAsync()).DisposeAsync();
        await QueryAsync("UPDATE gossip.meta SET value = '99' WHERE key = 'schema'");
        Assert.Equal(StoreFault.Newer, (await FailsAsync(OpenAsync())).Fault);
    }

    [StoreFact]
    public async Task Connections_that_were_ended_while_idle_fail_no_call()
    {
        await using var store = await OpenAsync();
        await store.TopicsAsync(default);
        await QueryAsync(EndOthers);

        await CommitAsync(store, 1);
        Assert.Equal(1, (await store.StatisticsAsync(_log.Topic, default)).Entries);
    }

    [StoreFact]
    public async Task After_a_commit_of_unknown_outcome_a_load_tells_and_writing_goes_on()
    {
        await using var store = await OpenAsync();
        store.Writer.Committing = commit =>
        {
            QueryAsync(EndOthers).GetAwaiter().GetResult();
            commit();
        };
        Assert.True((await FailsAsync(CommitAsync(store, 1))).OutcomeUnknown);

        store.Writer.Committing = commit => commit();
        Assert.Empty((await store.LoadAsync(Cluster.Topic, 1, default)).Logs);
        await CommitAsync(store, 1);
    }

    /// <summary>As after a failover to a standby that lagged.</summary>
    [StoreFact]
    [Row("G6")]
    public async Task A_database_that_lost_a_commit_takes_no_more_and_then_a_new_incarnation()
    {
        await using (var store = await OpenAsync())
        {
            var mark = await QueryAsync("SELECT value FROM gossip.meta WHERE key = 'commit'");
            await CommitAsync(store, 1);
            await QueryAsync($"UPDATE gossip.meta SET value = '{mark}' WHERE key = 'commit'");
            await QueryAsync(EndOthers);
            Assert.Matches("lost commits", (await FailsAsync(CommitAsync(store, 2))).Message);
        }

        await using var next = await OpenAsync();
        Assert.NotNull(next.MovedReason);
        Assert.Null((await next.LoadAsync(Cluster.Topic, 1, default)).OwnIncarnation);
    }

    [StoreFact]
    [Row("G6")]
    public async Task A_database_that_may_have_lost_commits_skips_positions()
    {
        await using (var store = await OpenAsync())
        {
            await store.CommitAsync(_log.Append(1, 2, 1), 1, default);
        }

        await QueryAsync("DELETE FROM gossip.meta WHERE key = 'epoch'");
        await using var next = await OpenAsync();
        var gap = Assert.Single((await next.LoadAsync(Cluster.Topic, 1, default)).PositionGaps);
        await next.CommitAsync(_log.Append(3, 3, gap.Last + 1), 1, default);

        Assert.Equal(3, gap.First);
        Assert.Equal(2, await next.CountAfterAsync(_log.Topic, 1, default));
        var page = await next.ReadDeliveredAsync(_log.Topic, 1, 9, int.MaxValue, default);
        Assert.Equal([2, gap.Last + 1], page.Select(entry => entry.Position));
        Assert.All(page, entry => Assert.Null(entry.Missed));
    }

    [StoreFact]
    [Row("G6")]
    public async Task A_crashed_node_keeps_its_log_and_positions_only_on_an_untouched_database()
    {
        var file = _directory.File(PostgresRunMark.FileName);
        await using (var store = await OpenAsync())
        {
            await CommitAsync(store, 1);
        }

        var kept = await CrashAsync(() => Task.CompletedTask);
        Assert.Equal(1UL, kept.OwnIncarnation);
        Assert.Empty(kept.PositionGaps);

        // A logical restore writes each row again.
        var restored = await CrashAsync(() => QueryAsync("UPDATE gossip.meta SET value = value"));
        Assert.Null(restored.OwnIncarnation);
        var gap = Assert.Single(restored.PositionGaps);

        var restarted = await CrashAsync(RestartAsync);
        Assert.True(restarted.PositionGaps.Last > gap.Last);

        // Commits to another server must not be forgotten if the first one is reached again.
        await using var open = await OpenAsync();
        await QueryAsync(EndOthers);
        await open.TryWriteAsync(default);
        Assert.True(File.Exists(file));
        await RestartAsync();
        await open.TryWriteAsync(default);
        Assert.False(File.Exists(file));

        async Task RestartAsync()
        {
            await server.KillAsync();
            await server.StartAsync();
        }

        async Task<TopicRecord> CrashAsync(Func<Task> meanwhile)
        {
            string mark;
            await using (await OpenAsync())
            {
                mark = await File.ReadAllTextAsync(file);
            }

            await File.WriteAllTextAsync(file, mark);
            await QueryAsync("DELETE FROM gossip.meta WHERE key = 'epoch'");
            await meanwhile();
            await using var next = await OpenAsync();
            return await next.LoadAsync(Cluster.Topic, 1, default);
        }
    }

    [StoreFact]
    public async Task An_event_of_a_topic_actor_survives_a_crash_without_synchronous_commit()
    {
        // Otherwise the server would write its log by itself within 200 ms.
        await QueryAsync("ALTER SYSTEM SET wal_writer_delay = '10s'");
        await QueryAsync("SELECT pg_reload_conf()");
        var database = _database + ";Options=-c synchronous_commit=off";
        await using var cluster = new Cluster(new MemoryNetwork(), onDisk: false);
        var node = await cluster.StartAsync("a", o => o with { ActorDatabase = database });
        var actor = await EventWriter.AttachAsync(cluster, node);
        Assert.Equal("stored", await EventWriter.WriteAsync(actor));

        await server.KillAsync();
        await server.StartAsync();

        Assert.Equal(1L, await QueryAsync("SELECT count(*) FROM gossip.journal"));
    }

    [StoreFact]
    public async Task Version_2_of_a_topic_actor_gets_the_messages_that_version_1_skipped()
    {
        await using var cluster = new Cluster(new MemoryNetwork());
        var script = new OrderScript();
        foreach (var (messages, open) in new[] { ("+a -a +b", "a b"), ("+c", "b c") })
        {
            var node = await cluster.StartAsync("a", o => o with { Database = _database });
            await OrderScript.PublishAsync(node, messages);
            Assert.Equal(open, await OrderScript.OpenOrdersAsync(await script.AttachAsync(node)));
            await cluster.StopAsync(node);
            script.KnowsCancelled = true;
        }

        Assert.Equal(["+a", "+b", "-a", "+c"], script.Effects);
    }

    [StoreFact]
    [Row("G6")]
    public async Task A_data_directory_that_was_put_back_begins_a_new_incarnation()
    {
        await (await OpenAsync()).DisposeAsync();
        var epoch = _directory.File(PostgresStore.EpochFileName);
        var changed = FileIdentity.ChangeOf(epoch);
        while (FileIdentity.ChangeOf(epoch) == changed) // The system's clock for files is coarse.
        {
            File.WriteAllBytes(epoch, File.ReadAllBytes(epoch));
        }

        await using var restored = await OpenAsync();
        Assert.NotNull(restored.MovedReason);
    }

    [StoreFact]
    [Row("G12")]
    public async Task A_database_from_a_backup_shows_a_loss_and_a_crash_does_not()
    {
        const string Epochs = "SELECT value FROM gossip.meta WHERE key = 'last_epochs'";
        const string Unseal = "DELETE FROM gossip.meta WHERE key = 'epoch'";
        await using (var store = await OpenAsync())
        {
            await CommitAsync(store, 1);
        }

        await QueryAsync(Unseal);
        object? backup;
        await using (var crashed = await OpenAsync())
        {
            Assert.NotNull(crashed.MovedReason);
            Assert.False(crashed.ShowsLoss);
            backup = await QueryAsync(Epochs);
        }

        await QueryAsync(Unseal);
        await QueryAsync($"UPDATE gossip.meta SET value = '{backup}' WHERE key = 'last_epochs'");
        await using var restored = await OpenAsync();
        Assert.True(restored.ShowsLoss);
    }

    [StoreFact]
    public async Task A_node_does_not_change_its_store_in_silence()
    {
        await using var cluster = new Cluster(new MemoryNetwork());
        await cluster.StopAsync(
            await cluster.StartAsync("a", o => o with { Database = _database }));
        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => cluster.StartAsync("a", null));
        Assert.Equal("directory-unusable", refusal.Code);
    }

    [StoreFact]
    public async Task Commits_wait_for_the_disk_whatever_the_database_is_set_to()
    {
        _database += ";Options=-c synchronous_commit=off";
        await using var store = await OpenAsync();
        Assert.Equal("on", await store.Writer.WithAsync(
            (session, _) => session.Scalar("SHOW synchronous_commit"), default));
    }

    [StoreFact]
    public async Task A_node_says_that_its_server_was_killed_and_goes_on_when_it_is_back()
    {
        await using var cluster = new Cluster(new MemoryNetwork());
        var node = await cluster.StartAsync("a", o => o with { Database = _database });
        var peer = await cluster.StartAsync("b", null, node);
        await node.PublishAsync(
            Cluster.Topic, [new Payload("before"u8.ToArray())], new() { Key = new("\0") }, default);

        await server.KillAsync();
        var refusal = await Record.ExceptionAsync(() => Cluster.PublishAsync(node, "refused"));
        var notReady = await node.CheckAsync(default);
        await Cluster.PublishAsync(peer, "meanwhile");
        await server.StartAsync();

        Assert.IsType<GossipException>(refusal);
        Assert.Matches("Check its server", string.Concat(notReady));
        await Cluster.ConvergeAsync(2, node, peer);
        await Cluster.PublishAsync(node, "after");
        await Cluster.ConvergeAsync(3, node, peer);
        Assert.Equal(["before", "meanwhile", "after"], await Cluster.ReadAllAsync(node));
    }

    [StoreFact]
    [Row("F11")]
    public async Task The_sample_of_a_projection_counts_each_order_once()
    {
        await using var output = new StringWriter();
        await Gossip.Samples.ProjectionSample.RunAsync(_database, output, default);
        await Gossip.Samples.ProjectionSample.RunAsync(_database, output, default);
        Assert.Equal("2 tea\n4 tea\n", output.ToString());
    }

    private static Task<StoreException> FailsAsync(Task call) =>
        Assert.ThrowsAsync<StoreException>(() => call);

    private Task<object?> QueryAsync(string sql) => PostgresServer.QueryAsync(_database, sql);

    private Task CommitAsync(PostgresStore store, long seq) =>
        store.CommitAsync(_log.Append(seq, seq) with { OwnIncarnation = 1 }, 1, default);

    private async Task<PostgresStore> OpenAsync()
    {
        var store = await PostgresStore.OpenAsync(_database, _directory.Path, default);
        await store.JoinAsync(Cluster.Topic, null, default);
        return store;
    }
}
