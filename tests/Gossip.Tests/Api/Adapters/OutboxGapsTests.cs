using Akka.Persistence.Query;
using Gossip.Actors.Api.Adapters.Outbox;

namespace Gossip.Tests.Adapters;

public sealed class OutboxGapsTests
{
    private const long Second = 1000;

    private readonly OutboxGaps _gaps = new(TimeSpan.FromMinutes(10));

    [Fact]
    public void A_gap_is_read_three_times_and_closed_after_the_window()
    {
        _gaps.Open([new(3, 6), new(7, 9)], record: 4, time: 0);

        List<long> reads = [];
        for (var second = 0; second < 2000; second++)
        {
            Assert.Equal(second <= 600, _gaps.Contains(4));
            Assert.Equal(second <= 600 ? 4 : null, _gaps.OldestRecord);
            foreach (var range in _gaps.TakeDue(second * Second))
            {
                Assert.Equal(new(3, 9), range);
                reads.Add(second);
            }

            _gaps.CloseExpired();
        }

        Assert.Equal([30, 150, 600], reads);
    }

    [Fact]
    public void After_a_restart_each_gap_is_read_once_however_many_reads_it_has_missed()
    {
        _gaps.Open([new(0, 2)], record: 1, time: 0);
        _gaps.Open([new(2, 4)], record: 2, time: 500 * Second);
        _gaps.Open([new(4, 6)], record: 3, time: 699 * Second);

        Assert.Equal([new(0, 2), new(2, 4)], _gaps.TakeDue(700 * Second));
        _gaps.CloseExpired();
        Assert.Equal((2, new(2, 6)), (_gaps.OldestRecord, _gaps.All));
    }

    [Fact]
    public void Only_offsets_that_were_passed_and_not_found_are_in_a_gap()
    {
        long[] read = [3, 3, 4, 8];
        _gaps.Open(
            OffsetRange.Between([Offset.NoOffset(), .. read.Select(Offset.Sequence)]), 1, 0);
        _gaps.Fill([6]);

        Assert.Equal([1, 2, 5, 7], Enumerable.Range(0, 12).Where(i => _gaps.Contains(i)));
    }

    [Fact]
    public void A_record_is_stored_as_text()
    {
        const string Text = "2;1 7 9 1;1000;3;3..7,7..9;1,2";

        var record = OutboxRecord.Parse(5, Text);

        Assert.Equal((1000, 3, false), (record.Time, record.NeededFrom, record.IsVersion1));
        Assert.Equal([new(3, 7), new(7, 9)], record.Gaps);
        Assert.Equal([1, 2], record.Late);
        Assert.Equal(Text, record.ToString());
        Assert.Throws<FormatException>(() => OutboxRecord.Parse(5, $"3{Text[1..]}"));
    }
}
