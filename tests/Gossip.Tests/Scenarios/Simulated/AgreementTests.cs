using Gossip.Actors.Protocol;
using Gossip.Simulation;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Scripts;

namespace Gossip.Tests.Scenarios;

/// <summary>The simulator's agreement scenario, of which .ci/extended plays 10,000 seeds.</summary>
[Slow]
public sealed class AgreementTests
{
    private const string Folder = "tests/Gossip.Tests/Scenarios/Simulated/Agreements";
    private const string Meets = "# Meets: ";

    public static TheoryData<string> Scripts => [.. SourceTree.Files
        .Where(file => file.StartsWith(Folder, StringComparison.Ordinal))
        .Select(file => Path.GetFileNameWithoutExtension(file))];

    [Fact]
    [Row("G2")]
    public void Members_agree_after_random_operations_of_every_kind()
    {
        Outcome[] outcomes = [.. Enumerable.Range(1, 40).Select(s => new Agreement().Run(5, s))];

        Assert.All(outcomes, o => Assert.True(o.Failure is null, $"seed {o.Seed}: {o.Failure}"));
        Occurrence[] expected =
        [
            .. Enum.GetValues<Occurrence>().Where(kind => kind <= Occurrence.Partitioned),
            Occurrence.EntryWithdrawn, Occurrence.EntryTrimmed, Occurrence.CheckpointWritten,
        ];
        Assert.All(expected, kind =>
            Assert.Contains(outcomes, o => o.Figures[Agreement.FigureOf(kind)] > 0));
    }

    [Theory]
    [MemberData(nameof(Scripts))]
    public void Members_agree_after_a_race_that_once_failed(string name)
    {
        var lines = LinesOf(name);
        var race = lines.Single(line => line.StartsWith(Meets, StringComparison.Ordinal));

        var counts = Agreement.Play(Script.Parse(lines), Mutation.None);

        Assert.True(counts[Agreement.FigureOf(Enum.Parse<Occurrence>(race[Meets.Length..]))] > 0);
    }

    [Fact]
    [Row("G2")]
    public void The_script_of_a_seed_plays_as_the_seed_does()
    {
        foreach (var seed in Enumerable.Range(1, 3))
        {
            var script = Agreement.ScriptOf(5, seed, Mutation.None);

            Assert.Equal(
                new Agreement().Run(5, seed).Figures.ToArray(),
                Agreement.Play(script, Mutation.None).ToArray());
        }
    }

    [Fact]
    [Row("G2")]
    public void A_failure_is_shrunk_to_a_script_that_fails_in_the_same_way()
    {
        var bug = new ErasuresAreNotRepaired();
        var lines = LinesOf("erasure-misses-a-node").Select(Script.Plain).Where(l => l.Length > 0);
        var script = new Script([.. lines.Take(2)], [.. lines.Skip(2), "at 2500ms backup 1"]);

        var least = Agreement.Shrink(script, bug)!;

        Assert.StartsWith("erasures differ", least.Failure, StringComparison.Ordinal);
        Assert.Contains("at 700ms erase 0 m1", least.Script.Acts);
        Assert.DoesNotContain("at 2500ms backup 1", least.Script.Acts);
        var printed = Script.Parse(least.Failure.Split('\n').Skip(1));
        var again = Assert.Throws<BrokenException>(() => Agreement.Play(printed, bug));
        Assert.Equal(least.Failure, again.Message);
    }

    private static string[] LinesOf(string name) =>
        File.ReadAllLines(Path.Combine(SourceTree.Root, Folder, $"{name}.txt"));

    /// <summary>Nodes never ask a peer for the erasures that they lack.</summary>
    private sealed class ErasuresAreNotRepaired : Mutation
    {
        public override IStateMachine Wrap(MachineId id, IStateMachine stateMachine) =>
            id is MachineId.Session ? new Session(stateMachine) : stateMachine;

        private sealed class Session(IStateMachine real) : IStateMachine
        {
            public void Handle(Signal signal, ClockReading now, Outbox outbox)
            {
                if (signal is not Signal.Send(_, GossipMessage.ErasureRequest))
                {
                    real.Handle(signal, now, outbox);
                }
            }
        }
    }
}
