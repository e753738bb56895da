using Gossip.Actors.Storage;
using Gossip.Tests.Cursors;

namespace Gossip.Tests.Storage;

/// <summary>Runs the readers of a node on a built-in store.</summary>
[Row("E1")]
public abstract class StoreReaderTestBase
{
    [StoreFact]
    public async Task A_reader_that_fails_over_gets_exactly_what_its_cursor_does_not_cover()
    {
        await using var store = await OpenAsync();
        var read = 0;
        for (var seed = 0; seed < (store is MemoryStore ? 40 : 6); seed++)
        {
            read += await new FailoverRun(seed).RunAsync(store);
        }

        Assert.InRange(read, 200, int.MaxValue);
    }

    [StoreFact]
    public async Task A_start_at_a_time_finds_the_first_such_entry_although_clocks_go_back()
    {
        await using var store = await OpenAsync();
        var log = new TestLog(new("times"), 1);
        var replica = await Replica.OpenAsync(store, new("times"));
        for (var seq = 1; seq <= 2100; seq++)
        {
            log.Add([new("m"u8.ToArray())], seq is > 1030 and < 2090 ? 5 : seq);
        }

        await replica.DeliverAsync(log.Range(1, 1040));
        await replica.DeliverAsync(log.Range(1041, 2100));

        foreach (var (time, first) in new[] { (0, 1), (1029, 1029), (1031, 2090), (2101, 2101) })
        {
            var start = Actors.StartAt.Time(DateTimeOffset.FromUnixTimeMilliseconds(time));
            Assert.Equal(first - 1, (await replica.ReadAsync(start)).Start.Position);
        }
    }

    /// <summary>Opens the store of this test, which is empty at first.</summary>
    protected abstract Task<IEntryStore> OpenAsync();
}
