using Gossip.Actors.Protocol.Deletion;

namespace Gossip.Tests.Protocol;

/// <summary>Where a member tells a new node to begin a log.</summary>
[Row("G38")]
public sealed class HistoryCutTests
{
    [Fact]
    public void An_entry_that_arrived_late_is_not_skipped_with_the_older_ones_after_it()
    {
        long[] ages = [90_000, 1000, 80_000, 70_000, 500];
        var runs = ages
            .Select((age, i) => new DatedRun(Some.Log(0), new(i + 1, i + 1), 10, new(age, age)));

        var starts = HistoryCut.FindStarts([.. runs], new(TimeSpan.FromMinutes(1), 0));

        Assert.Equal(2, Assert.Single(starts).Seq);
    }
}
