using Gossip.Actors.Protocol.AntiEntropy.Sets;
using Gossip.Actors.Protocol.AntiEntropy.Sets.Merkle;

namespace Gossip.Tests.SetReconciliation;

public sealed class MerkleTests
{
    [Fact]
    [Row("B5")]
    public void The_root_depends_on_the_elements_alone()
    {
        var random = new Random(1);
        foreach (var count in new[] { 0, 1, 16, 17, 300, 5000 })
        {
            var elements = SetPair.Elements(random, count);
            var root = MerkleTree.Of(ElementSet.Of(elements)).Hash;
            random.Shuffle(elements);

            Assert.Equal(root, MerkleTree.Of(ElementSet.Of([.. elements, .. elements])).Hash);
            Assert.NotEqual(root, MerkleTree.Of(ElementSet.Of(elements.Append(7u))).Hash);
            if (count > 0)
            {
                Assert.NotEqual(root, MerkleTree.Of(ElementSet.Of(elements.Skip(1))).Hash);
            }
        }
    }

    /// <summary>Each message descends one level, and 100,000 elements fill four.</summary>
    [Fact]
    [Row("B5")]
    public void The_descent_finds_one_difference_in_a_hundred_thousand_elements()
    {
        var sets = SetPair.Draw(new Random(5), 99_999, 1, 0);
        var run = ExchangeRun.Of(ExchangeRun.Merkle, sets, 0);

        Assert.Equal(sets.OnlyA, run.Found.A);
        Assert.Empty(run.Found.B);
        Assert.InRange(run.Messages.Count, 1, 2 * 4);
        Assert.InRange(run.Bytes, 1, 2_000);
    }

    /// <summary>
    /// 9 % of the elements make more than 10 % of the buckets dirty: it is the elements that count.
    /// </summary>
    [Theory]
    [Row("B7")]
    [InlineData(9_000, false)]
    [InlineData(11_000, true)]
    [Slow]
    public void The_threshold_is_a_part_of_the_elements(int differences, bool isTooDifferent)
    {
        var sets = SetPair.Draw(
            new Random(2), 100_000 - (differences / 2), differences / 2, differences / 2);
        var run = ExchangeRun.Of(ExchangeRun.Merkle, sets, 0, fullThreshold: 0.1);

        foreach (var outcome in new[] { run.A, run.B })
        {
            if (!isTooDifferent)
            {
                Assert.IsType<ReconciliationOutcome.Found>(outcome);
                continue;
            }

            var too = Assert.IsType<ReconciliationOutcome.TooDifferent>(outcome);
            Assert.Equal(GiveUpReason.ManyDifferences, too.Reason);
            Assert.InRange(too.Estimate, 10_000, 12_000);
        }
    }

    /// <summary>Who wants to make a bucket large can: 16 bits are soon found.</summary>
    [Fact]
    public void A_crowded_bucket_costs_little_more()
    {
        var drawn = SetPair.Draw(new Random(3), 50_000, 1, 0);
        UInt128 Crowd(UInt128 element) => (element >> 16) | ((UInt128)0xabcd << 112);
        var sets = new SetPair(
            [.. drawn.Common.Select(Crowd)], [.. drawn.OnlyA.Select(Crowd)], []);

        var run = ExchangeRun.Of(ExchangeRun.Merkle, sets, 0);
        Assert.Equal(sets.OnlyA, run.Found.A);
        Assert.InRange(run.Bytes, 1, 20_000);
    }

    [Fact]
    public void A_level_that_fills_a_message_goes_on_in_the_next()
    {
        var sets = SetPair.Draw(new Random(4), 0, 60_000, 60_000);
        var run = ExchangeRun.Of(ExchangeRun.Merkle, sets, 0);

        Assert.Equal(sets.OnlyA.Order(), run.Found.A.Order());
        Assert.Equal(sets.OnlyB.Order(), run.Found.B.Order());
        Assert.InRange(run.Messages.Count, 10, 30);
    }
}
