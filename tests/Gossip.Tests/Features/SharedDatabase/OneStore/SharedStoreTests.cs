using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Slots;
using Gossip.Actors.Protocol.Replication;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Postgres.Connections;
using Gossip.Actors.Storage.Shared;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Gossip.Tests.Seats;

/// <summary>Two seats give one topic commits that overlap, race or contradict each other.</summary>
[Row("G56")]
[Slow]
public sealed class SharedStoreTests(PostgresServer server)
    : IClassFixture<PostgresServer>, IAsyncLifetime
{
    private static readonly TopicName Name = new("orders");
    private static readonly TopicRef Topic = TopicRef.Public(Name);

    private readonly Stack<IAsyncDisposable> _opened = [];
    private readonly TestLog _log = new(Name, 1);
    private readonly TestLog _otherLog = new(Name, 2);
    private string _database = "";
    private SharedStore _one = null!;
    private SharedStore _other = null!;

    public async Task InitializeAsync()
    {
        _database = await server.CreateDatabaseAsync();
        (_one, _other) = (await OpenAsync(), await OpenAsync());
    }

    public async Task DisposeAsync()
    {
        while (_opened.TryPop(out var opened))
        {
            await opened.DisposeAsync();
        }
    }

    [StoreFact]
    public async Task Entries_that_both_append_are_stored_counted_and_placed_once()
    {
        await _one.ExchangeAsync(_log.Append(1, 2, position: 1), 1);
        await _one.ExchangeAsync(_otherLog.Append(1, 1, position: 3), 1);

        var news = await _other.ExchangeAsync(_log.Append(1, 3, position: 1), 1);

        Assert.Equal((4, true), (news.Position, news.HasWritten));
        Assert.Equal(
            [_log[1].Dot, _log[2].Dot, _otherLog[1].Dot, _log[3].Dot], await ReadAsync(_other));
        var statistics = await _one.StatisticsAsync(Topic.Id, default);
        Assert.Equal(
            (4, _log.Range(1, 3).Sum(entry => entry.Size) + _otherLog[1].Size),
            (statistics.Entries, statistics.Bytes));
        Assert.Equal(4, (await _one.SurveyAsync(Topic.Id, default)).Sum(part => part.Entries));
        Assert.False((await _one.ExchangeAsync(_log.Append(3, 3, position: 4), 1)).HasWritten);
    }

    [StoreFact]
    public async Task Readers_see_only_what_their_node_has_followed()
    {
        await _one.ExchangeAsync(_log.Append(1, 2, position: 1), 1);

        Assert.Empty(await ReadAsync(_other));
        Assert.Equal(0, (await _other.LocateAsync(_log[1].Id, _log[1].Id, 1, default))[0].Position);
        Assert.Equal([Topic.Id], await _other.FindChangedAsync(default));

        var news = await FollowAsync(_other);

        Assert.Equal(
            [(1, _log[1].Id), (2, _log[2].Id)], news.Entries.Select(e => (e.Position, e.Entry.Id)));
        Assert.Empty(news.Logs);
        Assert.Equal([_log[1].Dot, _log[2].Dot], await ReadAsync(_other));
        Assert.Empty(await _other.FindChangedAsync(default));
    }

    [StoreFact]
    public async Task A_node_that_is_far_behind_gets_the_rows_of_the_logs()
    {
        await _one.ExchangeAsync(_log.Append(1, 1500, position: 1), 1);

        var news = await FollowAsync(_other);

        Assert.Equal((1500, 1500), (news.Position, Assert.Single(news.Logs).Delivered));
        Assert.Equal(1500, (await ReadAsync(_other)).Count);
    }

    [StoreFact]
    public async Task One_node_fills_the_gap_below_an_entry_that_another_has_stored()
    {
        await _one.ExchangeAsync(_log.Batch(_log[2]) with { Logs = [_log.Record(0)] }, 1);

        var news = await _other.ExchangeAsync(_log.Append(1, 1, position: 1), 1);

        var state = new LogState(Assert.Single(news.Logs), news.Islands);
        Assert.Equal((2, 1, _log[2].Id), (state.Holdings.Head, state.Delivered, state.HeadId));
        await _other.ExchangeAsync(_log.Append(2, 2, position: 2) with { Entries = [] }, 1);
        Assert.Equal([_log[1].Dot, _log[2].Dot], await ReadAsync(_other));
    }

    [StoreTheory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task An_entry_of_another_branch_is_refused_with_all_of_its_commit(long seq)
    {
        var branch = new TestLog(Name, 1) { PayloadBytes = 5 };
        await _one.ExchangeAsync(_log.Batch(_log[2]) with { Logs = [_log.Record(0)] }, 1);

        var news = await _other.ExchangeAsync(
            _otherLog.Append(1, 1, position: 1) with
            {
                Entries = [_otherLog[1], branch[seq]],
                Logs = [branch.Record(0), _otherLog.Record(1, 1)],
            },
            1);

        Assert.True(news.IsRefused);
        Assert.Equal(1, (await _one.StatisticsAsync(Topic.Id, default)).Entries);
    }

    [StoreFact]
    public async Task After_a_revision_only_a_nodes_own_entries_are_accepted_until_it_has_loaded()
    {
        await _one.ExchangeAsync(_log.Append(1, 3, position: 1), 1);
        await FollowAsync(_other);
        Assert.False((await _one.ExchangeAsync(CloseAt(2), 1)).MustReload);

        var received = await _other.ExchangeAsync(_otherLog.Append(1, 1, position: 4), 1);
        var closed = await _other.ExchangeAsync(_log.Append(4, 4, 4) with { IsOwn = true }, 1);
        var own = await _other.ExchangeAsync(_otherLog.Append(1, 1, 4) with { IsOwn = true }, 1);

        Assert.True(received.IsRefused && closed.IsRefused);
        Assert.Equal((false, true, 4), (own.IsRefused, own.MustReload, own.Positions[0]));
        await _other.LoadAsync(Topic, 1, default);
        Assert.Equal([_log[1].Dot, _otherLog[1].Dot], await ReadAsync(_other));
    }

    [StoreFact]
    public async Task A_revision_is_refused_only_if_its_own_log_has_changed()
    {
        await _one.ExchangeAsync(_log.Append(1, 2, position: 1), 1);
        await _other.ExchangeAsync(_log.Append(1, 3, position: 1), 1);
        Assert.True((await _one.ExchangeAsync(CloseAt(2), 1)).IsRefused);

        await _one.LoadAsync(Topic, 1, default);
        await _other.ExchangeAsync(_otherLog.Append(1, 1, position: 4), 1);

        Assert.False((await _one.ExchangeAsync(CloseAt(2), 1)).MustReload);
        Assert.Equal([_log[1].Dot, _otherLog[1].Dot], await ReadAsync(_one));
    }

    [StoreFact]
    public async Task Trims_of_a_log_that_has_grown_since_keep_its_head_and_its_sums()
    {
        await _one.ExchangeAsync(_log.Append(1, 5, position: 1), 1);
        await _other.ExchangeAsync(_log.Append(1, 7, position: 1), 1);

        await _one.ExchangeAsync(TrimTo(4), 1);
        var news = await _other.ExchangeAsync(TrimTo(3), 1);
        await _other.ExchangeAsync(_log.Append(1, 2, position: 1), 1);

        var record = Assert.Single(news.Logs);
        Assert.Equal((4, 7, 7), (record.Floor, record.Head, record.Delivered));
        Assert.Equal(_log.Range(4, 7).Select(entry => entry.Dot), await ReadAsync(_other));
        var statistics = await _one.StatisticsAsync(Topic.Id, default);
        Assert.Equal(
            (4, _log.Range(4, 7).Sum(entry => entry.Size), _log[4].Header.Time),
            (statistics.Entries, statistics.Bytes, statistics.Oldest));
        Assert.Equal(3, (await _one.HistoryAsync(Topic.Id, default)).Forgotten);

        TopicCommit TrimTo(long floor) => _log.Batch() with
        {
            Logs = [_log.Record(5, 5) with { Floor = floor, FloorMax = floor }],
            Floors = [new(_log.Id, floor)],
        };
    }

    [StoreFact]
    public async Task An_append_passes_a_node_that_has_frozen_with_the_lock_of_the_topic()
    {
        using var thaw = new ManualResetEventSlim();
        var isLocked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var attempts = 0;
        var frozen = _one.Writer.DoAsync(
            (session, topics) => session.Transact(() =>
            {
                var shared = (ISharedSession)session;
                shared.LimitIdleTime();
                shared.Lock(SharedLock.Append, topics.Get(Topic.Id, Name).Number);
                session.Flush();
                attempts++;
                isLocked.TrySetResult();
                thaw.Wait();
                session.Scalar("SELECT 1");
            }),
            default);
        await isLocked.Task;

        try
        {
            Assert.Equal(1, (await _other.ExchangeAsync(_log.Append(1, 1, 1), 1)).Position);
        }
        finally
        {
            thaw.Set();
        }

        await frozen;
        Assert.InRange(attempts, 2, 4);
        Assert.Equal(2, (await _one.ExchangeAsync(_otherLog.Append(1, 1, 1), 1)).Position);
    }

    [StoreFact]
    public async Task Nodes_that_append_to_the_same_topics_in_opposite_orders_do_not_deadlock()
    {
        var names = Enumerable.Range(0, 40).Select(number => new TopicName($"t{number}")).ToList();
        await Task.WhenAll(
            AppendAsync(_one, names, 1), AppendAsync(_other, [.. Enumerable.Reverse(names)], 2));

        Assert.Equal(
            "400 10",
            await PostgresServer.QueryAsync(
                _database, "SELECT count(*) || ' ' || max(position) FROM gossip_seats.entries"));

        static async Task AppendAsync(SharedStore store, List<TopicName> topics, byte author)
        {
            await Task.WhenAll(topics.Select(name => JoinAsync(store, TopicRef.Public(name))));
            var logs = topics.ConvertAll(name => new TestLog(name, author));
            for (var seq = 1; seq <= 5; seq++)
            {
                await Task.WhenAll(
                    logs.Select(log => store.ExchangeAsync(log.Append(seq, seq, seq), 1)));
            }
        }
    }

    /// <summary>The previous test meets a wrong order only by chance.</summary>
    [StoreFact]
    public async Task An_append_that_waits_for_a_topic_has_locked_no_later_one()
    {
        const int Kind = SeatSchema.LockClass + (int)SharedLock.Append;
        var later = new TestLog(new("later"), 1);
        await JoinAsync(_one, TopicRef.Public(new("later")));
        await using var holder = new NpgsqlConnection($"{_database};Pooling=false");
        await holder.OpenAsync();
        await using var hold = new NpgsqlCommand($"SELECT pg_advisory_lock({Kind}, 1)", holder);
        await hold.ExecuteNonQueryAsync();

        // The blocked writer gets both commits at once.
        var asked = new TaskCompletionSource();
        var all = Task.WhenAll(
            _one.Writer.DoAsync((_, _) => asked.Task.Wait(CancellationToken.None), default),
            _one.ExchangeAsync(later.Append(1, 1, 1), 1),
            _one.ExchangeAsync(_log.Append(1, 1, 1), 1));
        asked.SetResult();

        object? locked = null;
        await Cluster.UntilAsync(
            async () => (locked = await PostgresServer.QueryAsync(
                _database,
                $"SELECT count(*) FILTER (WHERE objid > 1) FROM pg_locks WHERE classid = {Kind} "
                + "HAVING NOT bool_and(granted)")) is not null,
            () => "The append does not wait.");
        await holder.CloseAsync();
        await all;
        Assert.Equal(0L, locked);
    }

    [StoreFact]
    public async Task A_new_run_skips_positions_once_and_ends_a_node_that_has_read_lost_entries()
    {
        await _one.ExchangeAsync(_log.Append(1, 1, position: 1) with { OwnIncarnation = 7 }, 1);
        var writer = await OpenAsync();
        await writer.ExchangeAsync(_otherLog.Append(1, 1, position: 2), 1);
        await FollowAsync(_other);

        // A failover has lost the last commit, of which only the second node has heard.
        await PostgresServer.QueryAsync(_database, """
            DELETE FROM gossip_seats.entries WHERE position = 2;
            DELETE FROM gossip_seats.logs WHERE number = 2;
            UPDATE gossip_seats.topics SET position = 1;
            UPDATE gossip_seats.format SET version = version;
            SELECT pg_terminate_backend(pid) FROM pg_stat_activity
                WHERE application_name LIKE 'gossip-%' AND datname = current_database()
            """);
        await Cluster.UntilAsync(
            async () => await PostgresServer.QueryAsync(
                _database,
                "SELECT count(*) FROM pg_stat_activity WHERE application_name LIKE 'gossip-%' "
                + "AND datname = current_database()") is 0L,
            () => "The sessions have not ended.");

        Assert.True((await FollowAsync(_one)).MustReload);
        var record = await _one.LoadAsync(Topic, 1, default);
        var news = await _one.ExchangeAsync(new TestLog(Name, 3).Append(1, 1, position: 2), 1);
        await Assert.ThrowsAsync<StoreException>(() => FollowAsync(_other));

        Assert.Null(record.OwnIncarnation);
        Assert.Equal(new SeqRange(2, news.Position - 1), Assert.Single(record.PositionGaps));
        Assert.Equal((false, true), (_one.HasLostCommits, _other.HasLostCommits));
        var reloaded = await (await OpenAsync()).LoadAsync(Topic, 1, default);
        Assert.Equal(record.PositionGaps, reloaded.PositionGaps);
    }

    private static async Task JoinAsync(SharedStore store, TopicRef topic)
    {
        await store.JoinAsync(topic, null, default);
        await store.LoadAsync(topic, 1, default);
    }

    private static async Task<List<Dot>> ReadAsync(SharedStore store) =>
    [
        .. from read in await store.ReadDeliveredAsync(Topic.Id, 0, 9999, int.MaxValue, default)
           select read.Entry.Dot,
    ];

    private Task<StoreNews> FollowAsync(SharedStore store) => store.ExchangeAsync(_log.Batch(), 1);

    private TopicCommit CloseAt(long slot) => _log.Batch() with
    {
        Logs = [_log.Record(slot - 1, slot - 1, _log.ClosedAt(slot))],
        Revised = [_log.Id],
    };

    private async Task<SharedStore> OpenAsync()
    {
        using var key = P256Signer.Generate();
        var user = new SeatUser("test", "shop", _opened.Count + 1);
        var registry = new PostgresSeatRegistry(
            new(new PostgresConnections(new(_database)), user.Instance), user,
            TimeProvider.System, NullLogger.Instance);
        _opened.Push(registry);
        await registry.OpenAsync(default);
        var seat = await registry.CreateAsync(key.Self, "", default);
        var store = await registry.OpenStoreAsync(seat, default);
        _opened.Push(store);
        await JoinAsync(store, Topic);
        return store;
    }
}
