using Gossip.Actors.Protocol;
using Gossip.Simulation;
using Gossip.Simulation.Commands;
using Gossip.Simulation.Scenarios;
using Xunit.Abstractions;

namespace Gossip.Tests.Scenarios;

/// <summary>How many copies does an entry cost, and how soon is it everywhere?</summary>
[Slow]
public sealed class DisseminationTests(ITestOutputHelper output)
{
    /// <summary>In networks of 25 and 100 nodes, with one seed.</summary>
    [Fact]
    [Row("G4")]
    [Row("B1")]
    [Row("B11")]
    public async Task Every_node_gets_every_entry_as_soon_and_as_cheaply_as_the_gates_say()
    {
        var (table, errors) = (new StringWriter(), new StringWriter());
        var code = await GateTable.RunAsync(
            Gate.All.Where(gate => gate.Scenario == "disseminate"),
            new() { Nodes = 100, Last = 1 },
            table,
            errors);
        output.WriteLine($"{table}{errors}");

        Assert.Equal(0, code);
        Assert.Contains("100 nodes  lost", table.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("copies_mean", "MISSED")]
    [InlineData("no_such_figure", "did not report no_such_figure")]
    public async Task A_gate_fails_if_its_figure_is_too_high_or_missing(string figure, string said)
    {
        var text = new StringWriter();
        var code = await GateTable.RunAsync(
            [new("disseminate", figure, (5, 0.5))], new() { Last = 1 }, text, text);

        Assert.Equal(1, code);
        Assert.Contains(said, text.ToString(), StringComparison.Ordinal);
    }

    /// <summary>The part of the performance budgets that runs on virtual time.</summary>
    [Theory]
    [Row("F10")]
    [InlineData(8)]
    [InlineData(16)]
    [InlineData(32)]
    [InlineData(64)]
    public void Rounds_alone_spread_an_entry_within_log2_N_intervals(int nodes)
    {
        var outcome = Scenario.All["rounds-alone"].Run(nodes, 1);

        Assert.Null(outcome.Failure);
        Assert.Equal(0, outcome.Figures["lost"]);
        Assert.InRange(outcome.Figures["intervals_max"], double.Epsilon, Math.Log2(nodes));
    }

    /// <summary>Without what each plan is met with, its last entries take seconds.</summary>
    [Theory]
    [Row("B11")]
    [InlineData("covert-flash", 300)]
    [InlineData("censor", 300)]
    [InlineData("eclipse-one", 300)]
    public void Hostile_nodes_keep_nothing_from_honest_ones(string plan, int milliseconds)
    {
        var outcome = Scenario.All[plan].Run(25, 1);

        Assert.Null(outcome.Failure);
        Assert.Equal(0, outcome.Figures["lost"]);
        Assert.InRange(outcome.Figures["p99_ms"], 1, milliseconds);
    }

    /// <summary>
    /// Node 4 hears node 0 through 2 and 3, and had told the slower one, 3, to send no entries. Its
    /// new replica knows nothing of that, and 2 dies.
    /// </summary>
    [Fact]
    public void After_a_restart_of_a_topic_peers_forget_what_the_old_replica_had_chosen()
    {
        int[][] dials = [[], [0], [1], [1], [2, 3]];
        var cluster = Cluster.Started(new()
        {
            Nodes = 5,
            Seed = 5,
            DialsOf = node => dials[node],
            DelayOf = (from, to) => TimeSpan.FromMilliseconds(from == 3 || to == 3 ? 20 : 10),
            Tune = options => options with
            {
                Times = options.Times with { RoundInterval = TimeSpan.FromMinutes(1) },
            },
        });
        cluster.RunFor(TimeSpan.FromSeconds(3));
        for (var i = 0; i < 5; i++)
        {
            cluster[0].PublishAndWait("t", [1]);
            cluster.RunFor(TimeSpan.FromSeconds(1));
        }

        cluster[4].Fail(new MachineId.Topic(TopicId.OfPublic(new("t"))));
        cluster.RunFor(TimeSpan.FromSeconds(1));
        cluster[2].Crash();
        cluster[0].PublishAndWait("t", [2]);
        var before = cluster.Time.Now;
        cluster.RunUntil(TimeSpan.FromSeconds(60), () => cluster[4].Delivered("t").Count == 6);
        output.WriteLine($"{cluster.Time.Now - before}");
        Assert.InRange(cluster.Time.Now - before, default, TimeSpan.FromMilliseconds(70));
    }
}
