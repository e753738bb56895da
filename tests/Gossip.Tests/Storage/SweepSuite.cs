using Gossip.Actors;
using Gossip.Actors.Node.Deletion;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Deletion;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Storage;

/// <summary>Runs retention's sweeps over each built-in store, in virtual time.</summary>
[Row("E3")]
public abstract class SweepSuite : IAsyncLifetime
{
    private const long Day = TimeSpan.MillisecondsPerDay;
    private static readonly TopicRef News = TopicRef.Public(new("news"));
    private static readonly GossipRetentionOptions Month = new() { Keep = TimeSpan.FromDays(30) };

    private readonly TestLog _ann = new(News.Name, 1) { PayloadBytes = 10_000 };
    private readonly TestLog _ben = new(News.Name, 2) { PayloadBytes = 10_000 };
    private readonly RetentionHolds _holds = new();
    private readonly ReplayHolds _replays = new(TimeProvider.System);
    private readonly List<Dot> _floors = [];
    private IEntryStore _store = null!;
    private Retention _retention = null!;
    private long _wall = 1000 * Day;
    private long _elapsed;
    private long _position = 1;
    private int _rowsRead;
    private bool _isFirstCopy;
    private long? _actorAt;
    private Func<Task>? _beforePage;

    public async Task InitializeAsync()
    {
        _store = await OpenAsync();
        await _store.JoinAsync(News, null, default);
        await _store.LoadAsync(News, 1, default);
    }

    public Task DisposeAsync() => _store.DisposeAsync().AsTask();

    [StoreFact]
    public async Task Each_entry_of_a_slow_log_expires_in_its_turn_except_the_last()
    {
        await StartAsync(Month);
        for (var seq = 1; seq <= 5; seq++)
        {
            await AppendAsync(_ann, seq, seq);
            Pass(days: 9);
        }

        Assert.Equal([new(_ann.Id, 3)], await SweepAsync());
        Pass(days: 99);
        Assert.Equal([new(_ann.Id, 5)], await SweepAsync());
        Assert.Empty(await SweepAsync());
    }

    [StoreTheory]
    [InlineData(100_000, 0)]
    [InlineData(0, 100_000)]
    [Slow]
    public async Task A_quota_keeps_the_newest_entries_of_all_logs(long ofTopic, long ofNode)
    {
        await StartAsync(new() { TopicBytesMax = ofTopic, BytesMax = ofNode });
        for (var seq = 1; seq <= 40; seq++)
        {
            await AppendAsync(_ann, seq, seq);
            await AppendAsync(_ben, seq, seq);
        }

        Assert.Empty(await SweepAsync());
        Pass(days: 1);
        Assert.Equal([new(_ann.Id, 37), new(_ben.Id, 36)], await SweepAsync());
    }

    [StoreTheory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_deletion_that_is_stored_during_the_next_sweep_costs_no_newer_entries(
        int page)
    {
        await StartAsync(new() { TopicBytesMax = 100_000 });
        await AppendAsync(_ann, 1, 50);
        Pass(days: 1);
        await TellAsync(new Signal.SweepDue());
        var floor = Assert.Single(_floors);
        _beforePage = () => --page == 0 ? RaiseAsync([floor]) : Task.CompletedTask;

        await TellAsync(new Signal.SweepDue());

        Assert.Equal(42, _floors.Max(dot => dot.Seq));
        Assert.Empty(await SweepAsync());
    }

    [StoreFact]
    public async Task Old_entries_that_are_copied_last_get_their_grace_and_displace_nothing()
    {
        await StartAsync(new() { TopicBytesMax = 70_000 });
        await AppendAsync(_ann, 1, 5, new(Day, Day));
        Pass(days: 1);
        await AppendAsync(_ben, 1, 5, new(9 * Day, 9 * Day));
        Assert.Empty(await SweepAsync());
        Pass(days: 1);
        Assert.Equal([new(_ben.Id, 5)], await SweepAsync());
    }

    [StoreFact]
    public async Task An_age_from_the_authors_time_expires_nothing()
    {
        await StartAsync(Month);
        await AppendAsync(_ann, 1, 5, new(0, 99 * Day));
        await AppendAsync(_ben, 1, 2, new(31 * Day, 31 * Day));
        await AppendAsync(_ben, 3, 5, new(29 * Day, 29 * Day));
        Assert.Equal([new(_ben.Id, 3)], await SweepAsync());
    }

    [StoreFact]
    public async Task Copied_entries_wait_for_a_topic_actor_but_no_longer_than_new_ones()
    {
        await StartAsync(Month);
        await AppendAsync(_ann, 1, 5, new(31 * Day, 31 * Day));
        _actorAt = 2;
        Assert.Equal([new(_ann.Id, 3)], await SweepAsync());
        Pass(days: 31);
        Assert.Equal([new(_ann.Id, 5)], await SweepAsync());
    }

    [StoreFact]
    public async Task Undelivered_entries_stay_and_displace_nothing_during_the_first_copy()
    {
        await StartAsync(new() { TopicBytesMax = 60_000 });
        await _store.CommitAsync(_ben.Append(1, 5) with { Arrived = _wall }, 1, default);
        await AppendAsync(_ann, 1, 5);
        Pass(days: 1);
        _isFirstCopy = true;
        Assert.Empty(await SweepAsync());
        _isFirstCopy = false;
        Assert.Equal([new(_ann.Id, 5)], await SweepAsync());
    }

    [StoreTheory]
    [InlineData(400)]
    [InlineData(-400)]
    public async Task A_jump_of_the_clock_within_a_segment_changes_no_age(int days)
    {
        await StartAsync(Month);
        await AppendAsync(_ann, 1, 2);
        Pass(days: 20);
        _wall += days * Day;
        await AppendAsync(_ann, 3, 5);
        Assert.Empty(await SweepAsync());

        await StartAsync(Month);
        Pass(days: 9);
        Assert.Empty(await SweepAsync());
        Pass(days: 2);
        Assert.Equal([new(_ann.Id, 3)], await SweepAsync());
    }

    [StoreFact]
    public async Task The_hold_of_a_topic_actor_keeps_the_entries_after_its_position()
    {
        await StartAsync(Month);
        await AppendAsync(_ann, 1, 9);
        await _replays.SetAsync(News.Id, "sales", [(3, long.MaxValue)], 1 << 20, false, _store);
        Pass(days: 31);
        Assert.Equal([new(_ann.Id, 4)], await SweepAsync());
    }

    [StoreFact]
    public async Task A_topic_that_has_had_entities_is_deleted_in_whole_segments()
    {
        _ann.PayloadBytes = 1;
        await StartAsync(Month);
        await AppendAsync(_ann, 1, 2100);
        await _store.WriteReaderAsync(News.Id, new("entities/cart", 0), default);
        Pass(days: 31);
        Assert.Empty(await SweepAsync());
        _holds.Release(News.Id, "cart", _ => 1500);
        Assert.Equal([new(_ann.Id, 1024)], await SweepAsync());
        await _holds.RemoveAsync(News.Id, "entities/cart", _store, default);
        Assert.Equal([new(_ann.Id, 2048)], await SweepAsync());
    }

    [StoreFact]
    [Slow]
    public async Task Old_logs_shrink_to_one_entry_and_then_neither_cost_reads_nor_fill_the_quota()
    {
        await StartAsync(new() { TopicBytesMax = 2 * _ann.Range(1, 5).Sum(e => e.Size) });
        var old = Enumerable.Range(0, 3000)
            .Select(n => new TestLog(News.Name, 3, (ulong)n).Append(1, 3, (3 * n) + 1)).ToArray();
        _position += 9000;
        var all = _ann.Batch([.. old.SelectMany(commit => commit.Entries)]) with
        {
            Arrived = _wall,
            Logs = [.. old.SelectMany(commit => commit.Logs)],
            Placements = [.. old.SelectMany(commit => commit.Placements)],
        };
        await _store.CommitAsync(all, 1, default);
        await AppendAsync(_ann, 1, 5);
        Pass(days: 1);

        while (await SweepAsync() is { Length: > 0 } floors)
        {
            Assert.InRange(floors.Length, 1, 1024);
        }

        Assert.Equal(3000 + 5, (await _store.StatisticsAsync(News.Id, default)).Entries);
        Assert.Equal(1, _rowsRead);
    }

    protected abstract Task<IEntryStore> OpenAsync();

    private void Pass(int days)
    {
        _wall += days * Day;
        _elapsed += days * Day;
    }

    private async Task StartAsync(GossipRetentionOptions options)
    {
        options = options with { ClockGrace = TimeSpan.FromDays(365) };
        _retention = new(new() { Retention = options });
        await TellAsync(new Signal.Started());
        await TellAsync(new Signal.TopicCarried(News.Id, News.Name));
    }

    private Task AppendAsync(TestLog log, long first, long last, EntryAge? age = null)
    {
        var commit = log.Append(first, last, _position) with
        {
            Arrived = ++_wall,
            Ages = age is { } a ? log.Range(first, last).ToDictionary(e => e.Dot, _ => a) : null,
        };
        _position += commit.Entries.Length;
        return _store.CommitAsync(commit, 1, default);
    }

    /// <summary>Stores and returns the floors that one sweep raises.</summary>
    private async Task<Dot[]> SweepAsync()
    {
        _floors.Clear();
        _rowsRead = 0;
        await TellAsync(new Signal.SweepDue());
        await RaiseAsync(_floors);
        return [.. _floors];
    }

    private async Task RaiseAsync(List<Dot> floors)
    {
        var raised =
            from log in (await _store.LoadAsync(News, 1, default)).Logs
            join floor in floors on log.Log equals floor.Log
            select log with { Floor = floor.Seq, FloorMax = floor.Seq };
        await _store.CommitAsync(_ann.Batch() with { Logs = [.. raised] }, 1, default);
    }

    private async Task TellAsync(Signal signal)
    {
        if (signal is Signal.StorageMeasured measured)
        {
            _rowsRead += measured.Segments.Length;
            measured = measured with { IsFirstCopy = _isFirstCopy, ActorPosition = _actorAt };
            measured = await _replays.ApplyAsync(measured, _store, default);
            signal = await _holds.ApplyAsync(measured, _store, default);
        }

        _rowsRead += (signal as Signal.DatesRead)?.Pages.Sum(page => page.Length) ?? 0;
        var outbox = new Outbox();
        _retention.Handle(signal, new(TimeSpan.FromMilliseconds(_elapsed), _wall), outbox);
        foreach (var effect in outbox.Drain())
        {
            if (effect is Effect.ReadDates && _beforePage is not null)
            {
                await _beforePage();
            }

            if (effect is Effect.Tell(Signal.Trim trim))
            {
                _floors.AddRange(trim.Floors);
            }
            else if (effect is Effect.MeasureStorage or Effect.ReadDates or Effect.FollowClock)
            {
                await TellAsync((await StoreEffects.PerformAsync(_store, effect, default))!);
            }
        }
    }
}

public sealed class SweepInMemoryTests : SweepSuite
{
    protected override Task<IEntryStore> OpenAsync() =>
        Task.FromResult<IEntryStore>(new MemoryStore());
}

public sealed class SweepInSqliteTests : SweepSuite, IDisposable
{
    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    protected override async Task<IEntryStore> OpenAsync() =>
        await SqliteStore.OpenAsync(_directory.Path, default);
}

[Slow]
public sealed class SweepInPostgresTests(PostgresServer server)
    : SweepSuite, IClassFixture<PostgresServer>, IDisposable
{
    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    protected override async Task<IEntryStore> OpenAsync() => await PostgresStore.OpenAsync(
        await server.CreateDatabaseAsync(), _directory.Path, default);
}
