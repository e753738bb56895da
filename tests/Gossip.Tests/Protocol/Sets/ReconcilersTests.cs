using FsCheck;
using FsCheck.Fluent;
using Gossip.Actors.Protocol.AntiEntropy.Sets;

namespace Gossip.Tests.SetReconciliation;

/// <summary>What every method does, whatever its way.</summary>
public sealed class ReconcilersTests
{
    /// <summary>Often none, one, or many: of both, of A alone, of B alone.</summary>
    private static readonly Gen<SetPair> Pairs =
        from seed in Gen.Choose(0, int.MaxValue)
        from counts in Gen.OneOf(Gen.Constant(0), Gen.Constant(1), Gen.Choose(0, 2000)).ArrayOf(3)
        select SetPair.Draw(new Random(seed), counts[0], counts[1], counts[2]);

    public static TheoryData<string> Names => [.. Reconcilers.All.Select(r => r.Name)];

    public static TheoryData<string> ExactNames => ["merkle", "rateless"];

    [PropertyFact]
    public void Merkle_finds_every_difference() => FindsAll(ExchangeRun.Merkle);

    [PropertyFact]
    public void Rateless_finds_every_difference() => FindsAll(ExchangeRun.Rateless);

    [PropertyFact]
    public void Bloom_finds_differences_alone_and_almost_all() => Check(Pairs, sets =>
    {
        var (a, b) = ExchangeRun.Of(ExchangeRun.Bloom, sets, 7).Found;
        var all = sets.OnlyA.Length + sets.OnlyB.Length;
        return !a.Except(sets.OnlyA).Any()
            && !b.Except(sets.OnlyB).Any()
            && all - a.Count - b.Count <= 5 + (all * 0.03);
    });

    [Theory]
    [MemberData(nameof(ExactNames))]
    public void One_difference_in_a_hundred_thousand_is_found(string name)
    {
        var sets = SetPair.Draw(new Random(1), 100_000, 0, 1);
        var run = ExchangeRun.Of(Named(name), sets, 2, fullThreshold: 0.1);

        Assert.Empty(run.Found.A);
        Assert.Equal(sets.OnlyB, run.Found.B);
        Assert.InRange(run.Bytes, 1, 4000);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Equal_sets_need_one_round_trip(string name)
    {
        var run = ExchangeRun.Of(Named(name), SetPair.Draw(new Random(1), 5000, 0, 0), 2, 0.1);

        Assert.Empty(run.Found.A);
        Assert.Empty(run.Found.B);
        Assert.Equal(2, run.Messages.Count);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void A_node_that_joins_is_shown_everything_for_little(string name)
    {
        foreach (var sets in new[]
        {
            SetPair.Draw(new Random(1), 0, 50_000, 0), SetPair.Draw(new Random(1), 0, 0, 50_000),
        })
        {
            var run = ExchangeRun.Of(Named(name), sets, 2, fullThreshold: 0.1);

            // The threshold or the differences: each side shows what it has.
            Assert.Equal(run.A?.GetType(), run.B?.GetType());
            if (run.A is ReconciliationOutcome.Found)
            {
                Assert.Equal(sets.OnlyA.Order(), run.Found.A.Order());
                Assert.Equal(sets.OnlyB.Order(), run.Found.B.Order());
            }

            Assert.InRange(run.Bytes, 1, 61_000);
        }
    }

    [Fact]
    public void Each_method_has_a_name_of_its_own() =>
        Assert.Distinct(Reconcilers.All.Select(r => r.Name));

    private static IReconciler Named(string name) => Reconcilers.All.Single(r => r.Name == name);

    private static void FindsAll(IReconciler method) => Check(Pairs, sets =>
    {
        var (a, b) = ExchangeRun.Of(method, sets, 7).Found;
        return a.Order().SequenceEqual(sets.OnlyA.Order())
            && b.Order().SequenceEqual(sets.OnlyB.Order());
    });

    private static void Check<T>(Gen<T> gen, Func<T, bool> holds) => FsCheck.Check.One(
        Config.QuickThrowOnFailure.WithMaxTest(100).WithReplay(new Replay(new Rnd(7), null)),
        Prop.ForAll(gen.ToArbitrary(), holds));
}
