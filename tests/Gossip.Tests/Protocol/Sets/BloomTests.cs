using Gossip.Actors.Protocol.AntiEntropy.Sets;
using Gossip.Actors.Protocol.AntiEntropy.Sets.Bloom;

namespace Gossip.Tests.SetReconciliation;

[Row("B4")]
public sealed class BloomTests
{
    [Fact]
    public void Three_exchanges_with_fresh_keys_find_ten_thousand_of_a_hundred_thousand()
    {
        var missing = Missing(exchange => (UInt128)exchange + 1);

        Assert.InRange(missing[0], 60, 140); // 1 % of them.
        Assert.Equal(0, missing[^1]);
    }

    /// <summary>Proves that the test above can fail.</summary>
    [Fact]
    public void Exchanges_with_the_same_key_never_find_the_rest()
    {
        var missing = Missing(_ => 1);

        Assert.InRange(missing[^1], 60, 140);
    }

    /// <summary>
    /// Such elements once made almost every one a false positive of Automerge's filter: its places
    /// were multiples of 8, and so was the number of its bits.
    /// </summary>
    [Fact]
    public void Elements_with_a_pattern_are_no_likelier_false_positives()
    {
        var mask = UInt128.MaxValue / 255 * 0xf8;
        var random = new Random(3);
        var drawn = SetPair.Draw(random, 40_000, 20_000, 0);
        var sets = new SetPair(
            [.. drawn.Common.Select(e => e & mask)], [.. drawn.OnlyA.Select(e => e & mask)], []);

        var missed = sets.OnlyA.Length - ExchangeRun.Of(ExchangeRun.Bloom, sets, 5).Found.A.Count;
        Assert.InRange(missed, 120, 280); // 1 % of them.
    }

    [Fact]
    public void A_large_set_takes_several_filters()
    {
        // 19.2 bits an element: a message has room for 218,000.
        var sets = SetPair.Draw(new Random(4), 250_000, 300, 20);
        var run = ExchangeRun.Of(new BloomReconciler(rate: 0.0001), sets, 6);

        Assert.Equal(4, run.Messages.Count);
        Assert.InRange(run.Found.A.Count, 298, 300);
        Assert.InRange(run.Found.B.Count, 19, 20);
    }

    [Fact]
    public void A_filter_that_claims_everything_is_refused()
    {
        var sets = SetPair.Draw(new Random(5), 1000, 10, 10);
        var run = ExchangeRun.Of(ExchangeRun.Bloom, sets, 7, alter: (number, message) =>
            number == 0
                ? [.. message[..18], .. Enumerable.Repeat(byte.MaxValue, message.Length - 18)]
                : message);

        var outcome = Assert.IsType<ReconciliationOutcome.TooDifferent>(run.B);
        Assert.Equal(GiveUpReason.Malformed, outcome.Reason);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(0.5)]
    [InlineData(double.NaN)]
    public void A_rate_that_makes_no_sense_is_refused(double rate) =>
        Assert.Throws<ArgumentOutOfRangeException>(() => new BloomReconciler(rate));

    /// <summary>Elements that none of the exchanges so far found, after each of three.</summary>
    private static int[] Missing(Func<int, UInt128> key)
    {
        var sets = SetPair.Draw(new Random(2), 90_000, 10_000, 0);
        var missing = sets.OnlyA.ToHashSet();
        return
        [
            .. Enumerable.Range(0, 3).Select(exchange =>
            {
                missing.ExceptWith(
                    ExchangeRun.Of(ExchangeRun.Bloom, sets, key(exchange)).Found.A);
                return missing.Count;
            }),
        ];
    }
}
