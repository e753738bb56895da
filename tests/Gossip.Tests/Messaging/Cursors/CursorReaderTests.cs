using System.Collections.Immutable;
using System.Reflection;
using Gossip.Actors;
using Gossip.Actors.Messaging.Reading.Cursors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Cursors;

/// <summary>The size, cost and validity of cursors.</summary>
[Row("G22")]
public sealed class CursorReaderTests
{
    private static readonly TopicName Topic = new("news");

    [Fact]
    public async Task Resuming_with_old_gaps_reads_a_few_pages_and_not_the_topic()
    {
        var log = new TestLog(Topic, 1);
        var first = await Replica.OpenAsync(new MemoryStore(), Topic);
        await first.DeliverAsync([log[1], .. log.Range(4, 1990)]);
        var (_, cursor) = await ReadAllAsync(await first.ReadAsync(StartAt.Beginning));
        var store = DispatchProxy.Create<IEntryStore, CountingStore>();
        var second = await Replica.OpenAsync(store, Topic);
        await second.DeliverAsync(
            [log[1], .. log.Range(3, 1000), log[2], .. log.Range(1001, 2000)]);

        var (read, _) = await ReadAllAsync(await second.ReadAsync(StartAt.After(cursor)));

        Assert.Equal([log[3], log[2], .. log.Range(1991, 2000)], read);
        Assert.InRange(((CountingStore)store).Entries, 12, 100);
    }

    [Fact]
    public async Task A_start_at_a_time_does_not_cover_deleted_messages_that_may_be_later()
    {
        TestLog busy = new(Topic, 1), idle = new(Topic, 2), old = new(Topic, 3);
        Entry[] entries = [.. busy.Range(1, 6), .. idle.Range(1, 4), .. old.Range(1, 2)];
        var first = await Replica.OpenAsync(new MemoryStore(), Topic);
        var second = await Replica.OpenAsync(new MemoryStore(), Topic);
        await first.DeliverAsync(entries);
        await second.DeliverAsync(entries);
        await first.TrimAsync(busy.Id, 5);
        await first.TrimAsync(idle.Id, 5);
        await first.TrimAsync(old.Id, 2);
        var time = DateTimeOffset.FromUnixTimeMilliseconds(busy[3].Header.Time);
        var reader = await first.ReadAsync(StartAt.Time(time));

        var (read, _) = await ReadAllAsync(await second.ReadAsync(StartAt.After(reader.Cursor)));

        Assert.Equal([.. busy.Range(1, 6), .. idle.Range(1, 4)], read);
        var left = await reader.ReadAsync(10, default);
        Assert.Equal(busy.Range(5, 6), left.Select(each => each.Entry));
        Assert.All(left, each => Assert.Null(each.Missed));
    }

    [Theory]
    [InlineData(170)]
    [InlineData(180)]
    [InlineData(255)]
    public async Task A_cursor_of_many_logs_is_short_and_valid_on_other_nodes(int logs)
    {
        var entries = Enumerable.Range(0, logs).Select(i => new TestLog(Topic, (byte)i)[1]);
        var own = await Replica.OpenAsync(new MemoryStore(), Topic);
        var other = await Replica.OpenAsync(new MemoryStore(), Topic);
        await own.DeliverAsync(entries);
        var (_, cursor) = await ReadAllAsync(await own.ReadAsync(StartAt.Beginning));
        var next = new TestLog(Topic, 0, incarnation: 2)[1];
        await own.DeliverAsync(next);

        Assert.Matches("^[A-Za-z][A-Za-z0-9_-]{1,4095}$", cursor);
        Assert.Equal([next], (await ReadAllAsync(await own.ReadAsync(StartAt.After(cursor)))).Read);
        Assert.Null(await RefusalAsync(other, cursor));
    }

    [Fact]
    public async Task A_cursor_with_only_a_position_is_valid_on_its_own_node_only()
    {
        var (log, store) = (new TestLog(Topic, 1), new MemoryStore());
        var own = await Replica.OpenAsync(store, Topic);
        await own.DeliverAsync(log.Range(1, 2));
        var history = await store.HistoryAsync(log.Topic, default);
        var cursor = CursorFormat.Encode(log.Topic, new(history.Id, new(1, 0)));

        var (read, _) = await ReadAllAsync(await own.ReadAsync(StartAt.After(cursor)));

        Assert.Equal([log[2]], read);
        var other = await Replica.OpenAsync(new MemoryStore(), Topic);
        Assert.Equal("cursor-other-node", await RefusalAsync(other, cursor));
    }

    [Fact]
    public async Task A_cursor_that_is_cut_changed_or_of_another_topic_is_refused()
    {
        var replica = await Replica.OpenAsync(new MemoryStore(), Topic);
        await replica.DeliverAsync(new TestLog(Topic, 1)[1], new TestLog(Topic, 2)[1]);
        var cursor = (await replica.ReadAsync(StartAt.Now)).Cursor;

        Assert.Null(await RefusalAsync(replica, cursor));
        for (var i = 1; i < cursor.Length; i++)
        {
            var changed = $"{cursor[..i]}{(cursor[i] == 'Q' ? 'A' : 'Q')}{cursor[(i + 1)..]}";
            Assert.Equal("cursor-invalid", await RefusalAsync(replica, cursor[..i]));
            Assert.Equal("cursor-invalid", await RefusalAsync(replica, changed));
        }

        var elsewhere = await Replica.OpenAsync(new MemoryStore(), new("other"));
        Assert.Equal("cursor-invalid", await RefusalAsync(elsewhere, cursor));
        Assert.Equal("cursor-invalid", await RefusalAsync(replica, cursor + new string(' ', 4096)));
    }

    /// <summary>Applications store cursors, so later versions must read this text.</summary>
    [Fact]
    public async Task The_text_of_a_cursor_is_stable()
    {
        const string WithoutAnchors = "AV3i11nCZX90ABFR6aBzstSR0uyYa2ECAQECABRxM44";
        var log = new TestLog(Topic, 1);
        var replica = await Replica.OpenAsync(new MemoryStore(), Topic);
        await replica.DeliverAsync(log.Range(1, 3));

        Assert.Equal(
            "BV3i11nCZX90AQAIAP0HArSahxoAEVHpoHOy1JHS7JhrYQIBAQIAVJWOxg",
            (await replica.ReadAsync(StartAt.Last(1))).Cursor);
        var (read, _) = await ReadAllAsync(await replica.ReadAsync(StartAt.After(WithoutAnchors)));
        Assert.Equal([log[3]], read);
    }

    private static async Task<string?> RefusalAsync(Replica replica, string cursor) =>
        await Record.ExceptionAsync(() => replica.ReadAsync(StartAt.After(cursor))) is { } error
            ? Assert.IsType<GossipException>(error).Code
            : null;

    private static async Task<(List<Entry> Read, string Cursor)> ReadAllAsync(CursorReader reader)
    {
        var (read, mark) = (new List<Entry>(), default(ReadMark));
        while (await reader.ReadAsync(10, default) is [_, ..] page)
        {
            foreach (var entry in page)
            {
                mark = reader.Begin(entry);
                read.Add(entry.Entry);
            }
        }

        return (read, mark.CursorAfter(0));
    }

    /// <summary>A memory store that counts the entries that are read in order.</summary>
    public class CountingStore : DispatchProxy
    {
        private readonly MemoryStore _store = new();

        public int Entries { get; private set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            var result = targetMethod!.Invoke(_store, args);
            Entries += result is Task<ImmutableArray<DeliveredEntry>> page ? page.Result.Length : 0;
            return result;
        }
    }
}
