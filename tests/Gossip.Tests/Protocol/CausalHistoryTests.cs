using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Tracing;

namespace Gossip.Tests.Protocol;

[Row("G46")]
public sealed class CausalHistoryTests
{
    private static readonly LogId[] Logs = [.. Enumerable.Range(1, 4).Select(i => Some.Log(i))];
    private static readonly LogId A = Logs[0];
    private static readonly LogId B = Logs[1];
    private static readonly LogId C = Logs[2];

    private readonly Dictionary<Dot, Header> _store = [];
    private readonly Dictionary<Dot, VectorClock> _clocks = [];
    private readonly Dictionary<LogId, long> _ends = [];
    private int _pages;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Clocks_and_orders_are_those_of_uncompressed_vector_clocks(int seed)
    {
        WriteRandomTopic(new Random(seed));

        foreach (var (slot, clock) in _clocks)
        {
            var history = ReadClock(slot);
            Assert.Equal((clock, true), (history.Clock, history.IsComplete));
        }

        Assert.All(CompareAll(), pair => Assert.Equal(pair.Expected, pair.Actual));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Deleted_entries_make_an_order_unknown_but_never_wrong(int seed)
    {
        var random = new Random(seed);
        WriteRandomTopic(random);
        foreach (var slot in _clocks.Keys.Where(slot => slot.Seq < 4 || random.Next(6) == 0))
        {
            _store.Remove(slot);
        }

        var pairs = CompareAll();

        Assert.All(pairs, pair => Assert.Equal(pair.Expected, pair.Actual ?? pair.Expected));
        Assert.Contains(pairs, pair => pair.Actual is null);
        Assert.Contains(pairs, pair => pair.Actual == ClockOrder.Concurrent);
        Assert.DoesNotContain(_store.Keys, slot => ReadClock(slot).IsComplete);
    }

    [Fact]
    public void A_comparison_does_not_read_the_common_past()
    {
        Write(new(A, 1_000_000));
        Write(new(B, 1), new CausalDependency(A, 999_999, 0));

        Assert.Equal(ClockOrder.Concurrent, Compare(new(A, 1_000_000), new(B, 1)));
        Assert.Equal(2, _pages);
    }

    [Fact]
    public void A_long_deleted_range_takes_one_read()
    {
        Write(new(B, 1), new CausalDependency(A, Dot.SeqMax, 0));

        Assert.False(ReadClock(new(B, 1)).IsComplete);
        Assert.Equal(2, _pages);
    }

    [Theory]
    [InlineData(31, true)]
    [InlineData(32, false)]
    public void A_clock_that_lists_all_logs_replaces_the_deleted_past(int logs, bool isComplete)
    {
        var others = Enumerable.Range(2, logs).Select(i => new CausalDependency(Some.Log(i), 7, 0));
        Write(new(A, Header.FullClockEvery), [.. others]);

        var history = ReadClock(new(A, Header.FullClockEvery));

        Assert.Equal((7, isComplete), (history.Clock.Get(B), history.IsComplete));
    }

    [Theory]
    [InlineData(1u, ClockOrder.Concurrent)]
    [InlineData(2u, null)]
    public void Different_branches_of_a_fork_are_no_common_past(uint branch, ClockOrder? expected)
    {
        _ends[C] = 2;
        Write(new(C, 1));
        Write(new(C, 2));
        Write(new(A, 1), new CausalDependency(C, 2, 1));
        Write(new(B, 1), new CausalDependency(C, 2, branch));

        Assert.Equal(expected, Compare(new(A, 1), new(B, 1)));
        Assert.Equal(ClockOrder.Before, Compare(new(C, 1), new(B, 1)));
    }

    /// <summary>An entry names at most one other, so most components are only implied.</summary>
    private void WriteRandomTopic(Random random)
    {
        var clocks = Logs.ToDictionary(log => log, _ => VectorClock.Zero);
        for (var i = 0; i < 60; i++)
        {
            var log = Logs[random.Next(Logs.Length)];
            var other = Logs[random.Next(Logs.Length)];
            var seen = other == log ? 0 : clocks[other].Get(other);
            var merged = clocks[log].Merge(clocks[other]);
            clocks[log] = merged.With(log, merged.Get(log) + 1);
            var slot = new Dot(log, clocks[log].Get(log));
            _clocks[slot] = clocks[log];
            Write(slot, seen == 0 ? [] : [new CausalDependency(other, seen, 0)]);
        }
    }

    private void Write(Dot slot, params CausalDependency[] clock) =>
        _store[slot] = Some.Header(slot.Log, slot.Seq) with { Clock = [.. clock] };

    private List<(ClockOrder Expected, ClockOrder? Actual)> CompareAll() =>
    [
        .. from first in _store.Keys
           from second in _store.Keys
           where first != second
           select (_clocks[first].CompareTo(_clocks[second]), Compare(first, second)),
    ];

    private ClockOrder? Compare(Dot firstSlot, Dot secondSlot)
    {
        CausalHistory[] both = [Open(firstSlot), Open(secondSlot)];
        var pages = -1;
        while (both[0].CompareTo(both[1]) is null && pages != _pages)
        {
            pages = _pages;
            Array.ForEach(both, history => Extend(history));
        }

        return both[0].CompareTo(both[1]);
    }

    private CausalHistory ReadClock(Dot slot)
    {
        var history = Open(slot);
        while (Extend(history) is { } headers)
        {
            headers.ForEach(history.SkipPastOfFullClock);
        }

        return history;
    }

    private CausalHistory Open(Dot slot) =>
        new(slot, log => _ends.GetValueOrDefault(log, long.MaxValue)) { PageLength = 2 };

    private List<Header>? Extend(CausalHistory history)
    {
        if (history.NextPage() is not var (log, slots))
        {
            return null;
        }

        var headers = Enumerable.Range(0, (int)slots.Count)
            .Select(i => _store.GetValueOrDefault(new(log, slots.First + i)))
            .OfType<Header>().ToList();
        history.AddPage(log, slots, headers);
        _pages++;
        return headers;
    }
}
