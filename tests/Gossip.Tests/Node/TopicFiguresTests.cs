using Gossip.Actors.Node.Status;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Runtime;

public sealed class TopicFiguresTests
{
    private static readonly TopicId Topic = TopicId.OfPublic(new("news"));

    [Fact]
    public async Task Statistics_are_read_again_only_after_a_commit()
    {
        var reads = 0;
        var figures = new TopicFigures((_, _) => Task.FromResult(
            new StoreStatistics(++reads, 0, 0, 0, 0, 0)));
        var (before, after) = (Shown(), Shown());
        Assert.Equal(1, await EntriesAsync(before));
        Assert.Equal(1, await EntriesAsync(before));
        Assert.Equal(2, await EntriesAsync(after));

        // Until the topic has shown anything, nothing tells of a change.
        Assert.Equal(3, await EntriesAsync(null));
        Assert.Equal(4, await EntriesAsync(null));

        async Task<long> EntriesAsync(StatusView.Delivery? shown) =>
            (await figures.StatisticsAsync(Topic, shown, default)).Entries;
    }

    private static StatusView.Delivery Shown() => new(Topic, 1, VectorClock.Zero, [], [], []);
}
