using System.Collections.Immutable;
using System.Reflection;
using Gossip.Actors.Features.Backlogs;
using Gossip.Actors.Node.Frame.Facts;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Library;

/// <summary>The cost of counting millions of entries in an application's own store.</summary>
[Slow]
public sealed class LongBacklogTests
{
    [Fact]
    public async Task A_long_backlog_is_estimated_at_first_and_then_only_its_ends_are_read()
    {
        await using var cluster = new Cluster(new MemoryNetwork(), onDisk: false);
        var node = await cluster.StartAsync("a", null);
        await node.PublishManyAsync("news", ["a", "b", "c"]);
        var proxy = DispatchProxy.Create<IEntryStore, RepeatingStore>();
        var store = (RepeatingStore)proxy;
        store.Entry = (await node.ReadAsync(Cluster.Topic, 0, 1))[0].Entry;
        var topic = TopicId.OfPublic(Cluster.Topic);
        var watermarks = new DeliveryWatermarks();
        watermarks.Advance(topic, 2_000_000);
        var counter = new BacklogCounter(new(proxy), watermarks, new(), new ReadClock(store));

        Assert.Equal((6_000_000, true, 10), await MeasureAsync(0));
        Assert.Equal((6_000_000, true, 4), await MeasureAsync(0));
        while ((await MeasureAsync(0)).IsEstimate)
        {
            Assert.InRange(store.Reads, 0, 2000);
        }

        Assert.Equal((6_000_000, false, 0), await MeasureAsync(0));
        watermarks.Advance(topic, 2_000_010);
        Assert.Equal((3_000_030, false, 2), await MeasureAsync(1_000_000));

        async Task<(long Messages, bool IsEstimate, int Reads)> MeasureAsync(long position)
        {
            var before = store.Reads;
            var backlog = await counter.MeasureAsync(topic, "a", new(position, 0), default);
            return (backlog!.Messages, backlog.IsEstimate, store.Reads - before);
        }
    }

    [Fact]
    public async Task A_backlog_that_grows_between_counts_does_not_keep_a_page_for_each()
    {
        var pages = new CountedPages();
        for (var newest = 1; newest <= 2000; newest++)
        {
            await pages.CountAsync(
                IntervalSet.UpTo(newest),
                range => Task.FromResult(new MessageTally(range, 1, 1000)), () => true);
        }

        Assert.Equal(2_000_000, pages.All.Sum(page => page.Messages));
        Assert.InRange(pages.All.Count, 2, 300);
    }

    /// <summary>Has the same entry at every position.</summary>
    public class RepeatingStore : DispatchProxy
    {
        public Entry Entry { get; set; } = null!;

        public int Reads { get; private set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (targetMethod!.Name == nameof(IEntryStore.HistoryAsync))
            {
                return Task.FromResult(new DeliveryHistory("", 0, 0, 0));
            }

            Reads++;
            return Task.FromResult(Enumerable.Range(1, (int)args![2]!)
                .Select(i => new DeliveredEntry((long)args[1]! + i, Entry)).ToImmutableArray());
        }
    }

    /// <summary>Each read takes 10 ms, and nothing else takes time.</summary>
    private sealed class ReadClock(RepeatingStore store) : TimeProvider
    {
        public override long TimestampFrequency => 100;

        public override long GetTimestamp() => store.Reads;
    }
}
