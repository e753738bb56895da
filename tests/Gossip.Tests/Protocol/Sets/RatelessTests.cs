using Gossip.Actors.Protocol.AntiEntropy.Sets;
using Gossip.Actors.Protocol.AntiEntropy.Sets.Rateless;

namespace Gossip.Tests.SetReconciliation;

public sealed class RatelessTests
{
    private static readonly SipHash Hash = new(1);

    /// <summary>Two implementations that agree on these draw the same cells.</summary>
    [Theory]
    [InlineData(0x0000000000000001UL, "0,1,2,3,6,10,12,13,19,37,42,67")]
    [InlineData(0x0000000000000002UL, "0,1,2,4,5,11,20,24,29,60,71,123")]
    [InlineData(0x0123456789abcdefUL, "0,4,5,14,18,278,981,1155,1579,1600,4129,4607")]
    [InlineData(0xffffffffffffffffUL, "0,1,2,6,10,13,15,16,34,39,366,3057")]
    [InlineData(0x0000000000000000UL, "0,1,3,27,28,89,157,379,432,874,896,1424")]
    public void An_element_is_part_of_these_cells(ulong hash, string cells)
    {
        var sequence = new CellSequence(hash);
        Assert.Equal(cells, string.Join(',', Enumerable.Range(0, 12).Select(_ =>
        {
            var cell = sequence.Cell;
            sequence.MoveNext();
            return cell;
        })));
    }

    [Fact]
    public void Short_elements_are_found_for_fewer_bytes()
    {
        var drawn = SetPair.Draw(new Random(5), 50_000, 500, 500);
        var sets = drawn.Shortened();
        var run = ExchangeRun.Of(ExchangeRun.Rateless, sets, 2);

        Assert.Equal(sets.OnlyA.Order(), run.Found.A.Order());
        Assert.Equal(sets.OnlyB.Order(), run.Found.B.Order());
        var found = Assert.IsType<ReconciliationOutcome.Found>(run.B);
        Assert.Equal(sets.OnlyA.Order(), found.OnlyThere.Order());
        Assert.InRange(
            run.Bytes, 1, ExchangeRun.Of(ExchangeRun.Rateless, drawn, 2).Bytes * 0.65);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(5)]
    [InlineData(10)]
    [InlineData(100)]
    public void A_cell_has_its_part_of_the_elements(int cell)
    {
        const int Elements = 100_000;
        var set = ElementSet.Of(SetPair.Elements(new Random(2), Elements));
        var part = 1 / (1 + (cell / 2.0));

        var count = new RatelessEncoder(set, Hash).Next(cell + 1)[cell].Count;
        var deviation = Math.Sqrt(Elements * part * (1 - part));
        Assert.InRange((count - (Elements * part)) / deviation, -4, 4);
    }

    [Theory]
    [InlineData(5, 2000, 1.65, 1.85)]
    [InlineData(100, 300, 1.43, 1.48)]
    [InlineData(1000, 60, 1.36, 1.39)]
    [Slow]
    public void A_difference_takes_so_many_cells(
        int differences, int trials, double min, double max)
    {
        var random = new Random(3);
        var cells = 0L;
        for (var trial = 0; trial < trials; trial++)
        {
            var decoder = new RatelessDecoder(Hash);
            var coded = Cells(
                random, differences / 2, differences - (differences / 2), 20 * differences);
            while (!decoder.IsComplete)
            {
                decoder.Add(coded.AsSpan(decoder.Count, 1));
            }

            cells += decoder.Count;
        }

        Assert.InRange(cells / (double)(trials * differences), min, max);
    }

    [Theory]
    [InlineData(100, 100, 0.97, 1.03)]
    [InlineData(1000, 1000, 0.97, 1.03)]
    [InlineData(0, 1000, 1, 1.08)] // Never less than the surplus, which is exact.
    [Slow]
    public void The_first_cells_tell_how_much_differs(int onlyA, int onlyB, double min, double max)
    {
        const int Trials = 300;
        var random = new Random(4);
        var estimates = Enumerable.Range(0, Trials).Select(_ =>
        {
            var decoder = new RatelessDecoder(Hash);
            decoder.Add(Cells(random, onlyA, onlyB, RatelessExchange.FirstCells));
            return decoder.Estimate / (double)(onlyA + onlyB);
        }).ToArray();

        var mean = estimates.Average();
        Assert.InRange(mean, min, max);
        Assert.InRange(Math.Sqrt(estimates.Average(e => (e - mean) * (e - mean))), 0, 0.15);
    }

    [Theory]
    [InlineData(0, 1000)]
    [InlineData(500, 500)]
    public void Hardly_more_cells_are_sent_than_needed(int onlyA, int onlyB)
    {
        var random = new Random(5);
        var runs = Enumerable.Range(0, 30).Select(_ => ExchangeRun.Of(
            ExchangeRun.Rateless,
            SetPair.Draw(random, 1000, onlyA, onlyB),
            SetPair.Element(random))).ToArray();

        // 23.5 bytes for each of 1.376 cells, 8 for each hash, and 18 % too much.
        Assert.InRange(runs.Average(r => r.Bytes), 32_000, (1.18 * 32_400) + (8 * onlyA));
        Assert.InRange(runs.Average(r => r.Messages.Count), 4, 5);
    }

    /// <summary>Who knew the key could choose elements that are part of few cells.</summary>
    [Fact]
    public void Chosen_elements_stall_one_exchange_and_not_the_next()
    {
        const int Key = 9;
        var random = new Random(6);
        var chosen = new List<UInt128>();
        while (chosen.Count < 10)
        {
            var element = SetPair.Element(random);
            var sequence = new CellSequence(new SipHash(Key).Of(element));
            sequence.MoveNext();
            if (sequence.Cell >= RatelessExchange.FirstCells)
            {
                chosen.Add(element);
            }
        }

        var sets = new SetPair(SetPair.Elements(random, 1000), [.. chosen], []);
        var stalled = ExchangeRun.Of(ExchangeRun.Rateless, sets, Key);
        Assert.Equal(new ReconciliationOutcome.TooDifferent(10, GiveUpReason.Stalled), stalled.B);
        Assert.Equal(stalled.B, stalled.A);

        Assert.Equal(10, ExchangeRun.Of(ExchangeRun.Rateless, sets, Key + 1).Found.A.Count);
    }

    [Fact]
    public void Elements_of_one_hash_cannot_be_told_apart()
    {
        var cells = new CodedCell[1000];
        for (var sequence = new CellSequence(5); sequence.Cell < cells.Length; sequence.MoveNext())
        {
            cells[sequence.Cell].Add(1, sequence.Hash, 1);
            cells[sequence.Cell].Add(2, sequence.Hash, 1);
        }

        var decoder = new RatelessDecoder(Hash);
        decoder.Add(cells);
        Assert.False(decoder.IsComplete);
        Assert.Equal(0, decoder.Found.Length);
    }

    /// <summary>Each names an element, and each element is in the next cells again.</summary>
    [Fact]
    public void Cells_that_name_elements_without_end_end()
    {
        var random = new Random(7);
        var cells = new CodedCell[10_000];
        foreach (ref var cell in cells.AsSpan())
        {
            var element = SetPair.Element(random);
            cell.Add(element, Hash.Of(element), 1);
        }

        var decoder = new RatelessDecoder(Hash);
        decoder.Add(cells);
        Assert.False(decoder.IsComplete && decoder.IsConsistent);
        Assert.InRange(decoder.Found.Length, 1, cells.Length);
    }

    /// <summary>Of A, less those of B.</summary>
    private static CodedCell[] Cells(Random random, int onlyA, int onlyB, int count)
    {
        var cells = new RatelessEncoder(ElementSet.Of(SetPair.Elements(random, onlyA)), Hash)
            .Next(count);
        var others = new RatelessEncoder(ElementSet.Of(SetPair.Elements(random, onlyB)), Hash)
            .Next(count);
        for (var i = 0; i < count; i++)
        {
            cells[i].Subtract(others[i]);
        }

        return cells;
    }
}
