using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Storage;

/// <summary>How the limit in a pull request shapes the answer.</summary>
[Row("G19")]
public sealed class PullPageReaderTests
{
    /// <summary>The small entry of the second log would fit where a large one does not.</summary>
    [Theory]
    [InlineData(0, 4)]
    [InlineData(100, 1)]
    [InlineData(25_000, 2)]
    public async Task Entries_end_at_the_limit_without_a_gap_and_headers_are_still_sent(
        int bytesMax, int count)
    {
        var entries = new List<Entry>();
        for (var seq = 1; seq <= 3; seq++)
        {
            entries.Add(ReplicaRig.Write(new(1), seq, entries.LastOrDefault(), new('x', 10_000)));
        }

        entries.Add(ReplicaRig.Write(new(2), 1, null, "small"));
        var (large, small) = (entries[0].Header.Log, entries[3].Header.Log);
        await using var store = new MemoryStore();
        await store.JoinAsync(ReplicaRig.Name, null, default);
        var topic = (await store.LoadAsync(ReplicaRig.Name, 1, default)).Topic;
        await store.CommitAsync(
            new()
            {
                Topic = topic,
                Number = 1,
                Entries = [.. entries],
                Logs =
                [
                    new() { Log = large, Head = 3, HeadId = entries[2].Id },
                    new() { Log = small, Head = 1, HeadId = entries[3].Id },
                ],
            },
            1,
            default);
        WantedEntries[] wants =
        [
            WantedEntries.EntriesOf(large, IntervalSet.UpTo(3)),
            WantedEntries.EntriesOf(small, IntervalSet.UpTo(1)) with { Headers = [1] },
        ];

        var page = await PullPageReader.ReadAsync(
            store, new(new(1), topic, 1, [.. wants], []) { BytesMax = bytesMax }, new(), default);

        Assert.Equal(entries[..count].Select(e => e.Id), page.Entries.Select(e => e.Id));
        Assert.Single(page.Headers);
    }
}
