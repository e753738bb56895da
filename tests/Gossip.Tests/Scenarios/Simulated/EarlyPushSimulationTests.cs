using Gossip.Simulation;
using Gossip.Simulation.Scenarios;

namespace Gossip.Tests.Scenarios;

/// <summary>An entry that is pushed during its own commit never forks its author's log.</summary>
[Slow]
public sealed class EarlyPushSimulationTests
{
    private const int Nodes = 5;
    private const int Seeds = 20;

    [Fact]
    public void Every_rule_holds_when_only_peers_have_stored_an_entry()
    {
        var outcomes = Run(Mutation.None).ToArray();

        Assert.Empty(outcomes.Where(o => o.Failure is not null).Select(o => (o.Seed, o.Failure)));
        Assert.All(
            ["only_at_peers_after_crash", "only_at_peers_after_failure", "returned_to_author"],
            figure => Assert.Contains(outcomes, outcome => outcome.Figures[figure] > 0));
        Assert.Equal(0, outcomes.Sum(outcome => outcome.Figures["false_rollback_reports"]));
    }

    [Fact]
    public void A_log_forks_if_the_store_does_not_keep_the_mark() =>
        Assert.Contains(
            Run(Mutation.All["unmarked-early-push"]),
            outcome => outcome.Failure?.EndsWith("one number twice", StringComparison.Ordinal)
                == true);

    private static IEnumerable<Outcome> Run(Mutation mutation) => Enumerable.Range(1, Seeds)
        .Select(seed => Scenario.All["early-push"].Run(Nodes, seed, mutation));
}
