namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Nodes with different limits carry a durable topic, a public memory topic and an owned one
/// through a series of faults. Then all is quiet until every log must have been forgotten.
/// </summary>
internal sealed class MemoryScenario : Scenario
{
    private const int Episodes = 10;

    protected override void Play(Trial trial)
    {
        var world = new MemoryWorld(trial.In(new(Shape(trial))));
        var watch = new MemoryWatch(world);
        var traffic = new MemoryTraffic(world);
        var faults = new MemoryFaults(world, traffic);
        world.Start();
        traffic.Start();
        for (var i = 0; i < Episodes; i++)
        {
            faults.PlayEpisode();
        }

        traffic.Stop();
        world.Cluster.RunFor(MemoryWorld.RecoveryTime);
        traffic.PublishOnEveryNode(); // Readers learn of a miss with their next entry.
        world.Cluster.RunFor(MemoryWorld.RecoveryTime);

        // Without pushes and heads, the end of a log can expire between two rounds unnoticed.
        if (world.Owner.Options.Push)
        {
            watch.CheckMisses();
        }

        MemoryEnding.Check(world);
        watch.Measure(trial.Figures);
    }

    private static ClusterShape Shape(Trial trial) => new()
    {
        Nodes = trial.Nodes,
        Seed = trial.Seed,
        Mutation = trial.Mutation,
        Forgets = true,
        DialsOf = trial.Seed % 3 == 0 ? node => node == 0 ? [] : [node - 1] : null,
        Faults = Faults.None with { CommitMean = TimeSpan.FromMilliseconds(0.5) },
        Tune = options => options with
        {
            Push = trial.Seed % 5 != 0,
            Times = options.Times with { RoundInterval = TimeSpan.FromSeconds(5) },
        },
    };
}
