using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.TestKit.Contracts;
using Gossip.Tests.Storage;

namespace Gossip.NodeSimulation.Tests;

/// <summary>The simulated server must answer questions about seats as PostgreSQL does.</summary>
[Slow]
[Row("G47")]
public sealed class SeatReaderTests(PostgresServer postgres)
    : IClassFixture<PostgresServer>, IAsyncLifetime
{
    private static readonly TopicRef Topic = TopicRef.Parse("orders");

    private readonly TestLog _log = new(Topic.Name, 1);
    private SeatServer? _server;
    private (Seat Seat, SqlStore Store) _own;
    private (Seat Seat, SqlStore Store) _other;

    public static TheoryData<string> Servers => ["PostgreSQL", "simulated"];

    private SeatServer Server => _server!;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _server?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    [PostgresTheory]
    [MemberData(nameof(Servers))]
    public async Task A_seat_leads_while_it_has_delivered_more_than_the_own_one(string server)
    {
        await StartAsync(server);
        await CommitAsync(_other, _log.Append(1, 3));
        Assert.Empty((await CompareAsync()).Leads);

        await CommitAsync(_other, _log.Append(4, 5, position: 1));
        Assert.Equal([Lead(IntervalSet.UpTo(5))], (await CompareAsync()).Leads.ToArray());

        await CommitAsync(_own, _log.Append(1, 4, position: 11));
        var found = await CompareAsync();
        Assert.Equal([Lead(IntervalSet.UpTo(5))], found.Leads.ToArray());
        Assert.Equal([KeyValuePair.Create(Topic.Id, 14L)], found.Positions);

        await CommitAsync(_own, _log.Append(5, 5, position: 15));
        Assert.Empty((await CompareAsync()).Leads);
    }

    [PostgresTheory]
    [MemberData(nameof(Servers))]
    public async Task What_either_seat_has_deleted_or_given_up_is_no_lead(string server)
    {
        await StartAsync(server);
        await AddHolesAsync();
        var kept = IntervalSet.Of(new SeqRange(2, 2), new SeqRange(5, 6));
        Assert.Equal([Lead(kept)], (await CompareAsync()).Leads.ToArray());

        await SetAsync(_own, _log.Record(0) with { Floor = 7, FloorMax = 7 });
        Assert.Empty((await CompareAsync()).Leads);

        await CommitAsync(_other, _log.Append(7, 8, position: 5) with
        {
            Logs = [_log.Record(8, 8) with { Floor = 2, FloorMax = 2 }],
        });
        Assert.Single((await CompareAsync()).Leads);

        await SetAsync(_other, _log.Record(8, 8) with { Floor = 9, FloorMax = 9 });
        Assert.Empty((await CompareAsync()).Leads);
    }

    [PostgresTheory]
    [MemberData(nameof(Servers))]
    public async Task Only_a_lower_closure_with_a_proof_is_a_lead(string server)
    {
        await StartAsync(server);
        await CommitAsync(_own, _log.Append(1, 2, position: 1));
        await CommitAsync(_other, _log.Append(1, 2, position: 1));
        await SetAsync(_other, _log.Record(2, 2) with { PolicyEnd = 9 });
        Assert.Empty((await CompareAsync()).Leads);

        await SetAsync(_own, _log.Record(2, 2, _log.ClosedAt(5)));
        await SetAsync(_other, _log.Record(2, 2, _log.ClosedAt(3)));
        Assert.Equal([Lead(IntervalSet.UpTo(2), 3)], (await CompareAsync()).Leads.ToArray());
        var (page, _) = await ReadPageAsync(new(Topic.Id, [], [_log.Id], WantsAges: false));
        Assert.Single(page.Proofs);

        await SetAsync(_own, _log.Record(2, 2, _log.ClosedAt(3)));
        Assert.Empty((await CompareAsync()).Leads);
    }

    [PostgresTheory]
    [MemberData(nameof(Servers))]
    public async Task A_topic_counts_only_if_it_is_asked_for_and_both_seats_have_it(string server)
    {
        await StartAsync(server);
        var foreign = TopicRef.Parse("foreign");
        await JoinAsync(_other.Store, foreign);
        await CommitAsync(_other, new TestLog(foreign.Name, 1).Append(1, 1, position: 1));
        await CommitAsync(_other, _log.Append(1, 1, position: 1));

        var found = await Server.Reader.CompareAsync(
            _own.Seat, [_other.Seat.Id], [foreign.Id], default);
        await ((ITopicRemovalStore)_other.Store).LeaveAsync(Topic, default);

        Assert.Empty(found.Leads);
        Assert.Empty(found.Positions);
        Assert.Empty((await CompareAsync()).Leads);
    }

    [PostgresTheory]
    [MemberData(nameof(Servers))]
    public async Task A_seat_is_listed_while_it_has_tables_of_a_known_format(string server)
    {
        await StartAsync(server);
        var (empty, newer, last) = (await Server.CreateAsync(), await AddAsync(), await AddAsync());
        await Server.RaiseFormatAsync(newer.Seat);
        Assert.Equal([_other.Seat.Id, last.Seat.Id], (await CompareAsync()).Readable.ToArray());
        await AssertUnreadableAsync(empty, StoreFault.Io);

        await last.Store.DisposeAsync();
        await Server.DeleteAsync(last.Seat);

        await AssertUnreadableAsync(last.Seat, StoreFault.Io);
        Assert.Equal([_other.Seat.Id], (await CompareAsync()).Readable.ToArray());
    }

    [PostgresTheory]
    [MemberData(nameof(Servers))]
    public async Task A_locked_seat_fails_only_the_calls_that_include_it(string server)
    {
        await StartAsync(server);
        var (locked, _) = await AddAsync();
        await CommitAsync(_other, _log.Append(1, 1, position: 1));

        await Server.WhileLockedAsync(locked, async () =>
        {
            await AssertUnreadableAsync(locked, StoreFault.Locked);
            var found = await CompareAsync();
            Assert.Single(found.Leads);
            Assert.Contains(locked.Id, found.Readable);
        });

        Assert.Empty((await CompareAsync(locked)).Leads);
    }

    [PostgresTheory]
    [MemberData(nameof(Servers))]
    public async Task Pages_and_gaps_account_for_all_slots(string server)
    {
        await StartAsync(server);
        await AddHolesAsync();

        var (first, next) = await ReadPageAsync(new(Topic.Id, [(_log.Id, new(1, 6))], [], false));
        var (second, end) = await ReadPageAsync(next!);

        Assert.Equal([_log[2].Id, _log[5].Id], first.Entries.Select(entry => entry.Id));
        Assert.Equal([_log[6].Id], second.Entries.Select(entry => entry.Id));
        Assert.Null(end);
        var gaps = await Server.Reader.ReadAsync(
            _other.Seat.Id, tables => SeatQueries.ReadGaps(tables, Topic.Id, VectorClock.Zero),
            default);
        var slots = IntervalSet.Of(new SeqRange(1, 1), new SeqRange(3, 4));
        Assert.Equal(new(_log.Id, slots, null), Assert.Single(gaps));
    }

    private static async Task JoinAsync(SqlStore store, TopicRef topic)
    {
        await store.JoinAsync(topic, null, default);
        await store.LoadAsync(topic, 1, default);
    }

    private static Task CommitAsync((Seat Seat, SqlStore Store) at, TopicCommit commit) =>
        at.Store.CommitAsync(commit, 1, default);

    private Task SetAsync((Seat Seat, SqlStore Store) at, LogRecord record) =>
        CommitAsync(at, _log.Batch() with { Logs = [record] });

    private async Task StartAsync(string server)
    {
        _server = server == "simulated"
            ? new SeatServer.Simulated()
            : new SeatServer.Real(await postgres.CreateDatabaseAsync());
        (_own, _other) = (await AddAsync(), await AddAsync());
    }

    private async Task<(Seat Seat, SqlStore Store)> AddAsync()
    {
        var seat = await Server.CreateAsync();
        var store = await Server.OpenAsync(seat);
        await JoinAsync(store, Topic);
        return (seat, store);
    }

    /// <summary>Of six slots, the other seat has deleted the first and given up 3 and 4.</summary>
    private async Task AddHolesAsync()
    {
        var record = _log.Record(6, 6) with { Lost = IntervalSet.Of(new SeqRange(3, 4)) };
        await CommitAsync(_other, _log.Append(1, 2, position: 1));
        await CommitAsync(_other, _log.Append(5, 6, position: 3) with { Logs = [record] });
        await SetAsync(_other, record with { Floor = 2, FloorMax = 2 });
    }

    private SeatLead Lead(IntervalSet slots, long? closedAt = null) =>
        new(_other.Seat.Id, Topic.Id, _log.Id, slots, closedAt);

    private Task<SeatComparison> CompareAsync(Seat? seat = null) =>
        Server.Reader.CompareAsync(_own.Seat, [(seat ?? _other.Seat).Id], [Topic.Id], default);

    private Task<(SeatPage Page, SeatRequest? Next)> ReadPageAsync(SeatRequest request) =>
        Server.Reader.ReadAsync(
            _other.Seat.Id,
            tables => SeatQueries.ReadPage(
                tables, request, new GossipLimitOptions { PageEntriesMax = 2 }),
            default);

    private async Task AssertUnreadableAsync(Seat seat, StoreFault fault)
    {
        var compared = await Assert.ThrowsAsync<StoreException>(() => CompareAsync(seat));
        var read = await Assert.ThrowsAsync<StoreException>(() => Server.Reader.ReadAsync(
            seat.Id, tables => SeatQueries.ReadLogs(tables, Topic.Id), default));
        Assert.Equal((fault, fault), (compared.Fault, read.Fault));
    }
}
