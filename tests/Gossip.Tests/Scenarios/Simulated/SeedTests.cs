using System.Text.Json.Nodes;
using Gossip.Simulation;
using Gossip.Simulation.Commands;
using Gossip.Simulation.Scenarios;
using Xunit.Abstractions;

namespace Gossip.Tests.Scenarios;

/// <summary>Does every rule hold in many seeded worlds? A failure names its seed.</summary>
[Slow]
public sealed class SeedTests(ITestOutputHelper output)
{
    [Theory]
    [Row("A8")]
    [Row("G5")]
    [Row("G6")]
    [InlineData("lossy", 5, 1, 20)]
    [InlineData("links", 5, 1, 20)]
    [InlineData("fork", 5, 1, 20)]
    [InlineData("fork", 8, 61, 70)]
    [InlineData("stale", 5, 1, 20)]
    [InlineData("two-faced", 5, 1, 20)]
    [InlineData("two-faced", 25, 1, 2)]
    [InlineData("stale-restore", 5, 1, 20)]
    [InlineData("policy", 5, 1, 20)]
    [InlineData("fleet", 7, 1, 12)]
    [InlineData("entities", 4, 1, 6)]
    [InlineData("latest", 5, 1, 24)]
    [InlineData("forgetting", 5, 1, 2)]
    [InlineData("groups", 5, 1, 42)]
    [InlineData("groups-faults", 5, 1, 42)]
    [InlineData("groups-health", 5, 1, 42)]
    [InlineData("faults-health", 5, 1, 10)]
    public void Many_seeds_all_converge(string scenario, int nodes, int first, int last) =>
        AssertHeld(scenario, nodes, Run(scenario, nodes, first, last));

    [Theory]
    [Row("G38")]
    [InlineData(2, 3)]
    [InlineData(8, 9)]
    [InlineData(16, 16)]
    public void Memory_topics_keep_their_promises_beside_a_durable_one(int first, int last) =>
        AssertHeld("memory", 4, Run("memory", 4, first, last));

    [Fact]
    [Row("G34")]
    public void Accidents_destroy_no_acknowledged_message() =>
        AssertHeld("accidents", 5, Run("accidents", 5, 1, 24));

    [Fact]
    [Row("G34")]
    public void A_revocation_keeps_two_thousand_logs_of_one_author() =>
        AssertHeld("many-logs", 3, Run("many-logs", 3, 1, 1));

    [Fact]
    [Row("A8")]
    [Row("G2")]
    public void Hundreds_of_seeds_of_the_fault_mix_hold_and_meet_every_rarity()
    {
        var outcomes = Run("faults", 5, 1, 300);
        AssertHeld("faults", 5, outcomes);
        var reached = outcomes.SelectMany(o => o.Sometimes.Keys).ToHashSet();
        Assert.Empty(Enum.GetValues<Rarity>().Except(reached));
        output.WriteLine($"{outcomes.Sum(o => o.VirtualSeconds):0} virtual seconds");
    }

    [Fact]
    [Row("G23")]
    public void Groups_meet_replacements_and_old_logs_that_grow_again()
    {
        var outcomes = Run("groups-faults", 5, 1, 12);
        AssertHeld("groups-faults", 5, outcomes);
        Assert.All(
            ["replacements", "entries_in_old_logs", "partial_statuses", "status_requests"],
            name => Assert.Contains(outcomes, o => o.Figures.GetValueOrDefault(name) > 0));
    }

    [Fact]
    [Row("G2")]
    public void Every_seed_that_ever_failed_holds() =>
        Assert.All(KeptSeed.All, kept => Assert.Null(kept.Run().Failure));

    private static void AssertHeld(string scenario, int nodes, Outcome[] outcomes)
    {
        var failures = outcomes.Where(o => o.Failure is not null)
            .Select(o => $"{scenario}, {nodes} nodes, seed {o.Seed}: {o.Failure}")
            .ToArray();
        Assert.True(failures.Length == 0, string.Join('\n', failures));
        var isVoid = outcomes.Where(o => o.Void is not null).ToArray();
        Assert.True(
            isVoid.Length * 10 <= outcomes.Length,
            $"{scenario}: {isVoid.Length} of {outcomes.Length} seeds are void: "
            + isVoid.FirstOrDefault()?.Void);
    }

    [Theory]
    [Row("B3")]
    [InlineData("line", 2, 100)]
    [InlineData("line", 5, 100)]
    [InlineData("line", 25, 2)]
    [InlineData("ring", 25, 2)]
    [InlineData("random", 25, 2)]
    public void Rounds_alone_make_a_network_equal_within_its_bound(
        string network, int nodes, int seeds)
    {
        var outcomes = Run(network, nodes, 1, seeds);
        Assert.All(outcomes, o => Assert.Null(o.Failure));
        var beyond = outcomes.Sum(o => o.Figures["beyond_bound"]);
        var longest = outcomes.Max(o => o.Figures["intervals_max"]);
        output.WriteLine($"{network} of {nodes} nodes: {longest} intervals at most");
        Assert.True(beyond <= seeds / 100.0, $"{beyond} of {seeds} seeds took too long");
    }

    [Theory]
    [Row("G2")]
    [InlineData("faults", 15)]
    [InlineData("lossy", 5)]
    [InlineData("fork", 5)]
    [InlineData("stale", 5)]
    [InlineData("two-faced", 8)]
    [InlineData("stale-restore", 6)]
    public void The_same_seed_leaves_the_same_trace(string scenario, int seeds)
    {
        var ones = Run(scenario, 5, 1, seeds).Select(o => (o.Trace, o.Steps)).ToArray();
        var others = Run(scenario, 5, 1, seeds).Select(o => (o.Trace, o.Steps));
        Assert.Equal(ones, others);
        Assert.Equal(seeds, ones.Distinct().Count());
    }

    [Fact]
    [Row("G2")]
    public void Seeds_in_which_nothing_happened_are_named_and_show_nothing()
    {
        using var output = new StringWriter();
        var nothing = new Outcome { Seed = 7, Void = "no author was seen to fork" };
        var report = new Report(new(), [nothing], TimeSpan.FromSeconds(1));
        report.Write(output);
        Assert.False(report.IsGood);
        Assert.Equal(7, (int)JsonNode.Parse(output.ToString())!["void_seeds"]![0]!);
        Assert.True(new Report(new(), [nothing, new() { Seed = 8 }], TimeSpan.Zero).IsGood);
    }

    private static Outcome[] Run(string scenario, int nodes, int first, int last)
    {
        var outcomes = new Outcome[last - first + 1];
        var taken = -1;

        // On threads of their own: other tests wait for the thread pool.
        Task[] workers = [.. Enumerable.Range(0, 2).Select(_ => Task.Factory.StartNew(
            () =>
            {
                while (Interlocked.Increment(ref taken) is var i && i < outcomes.Length)
                {
                    outcomes[i] = Scenario.All[scenario].Run(nodes, first + i);
                }
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))];
        Task.WaitAll(workers);
        return outcomes;
    }
}
