namespace Gossip.Simulation.Scenarios;

/// <summary>
/// The broadcast challenge of Gossip Glomers, 3d and 3e: 25 nodes, 100 ms a hop, 100 operations a
/// second, half of them broadcasts and half reads, which need no message. As Maelstrom has it, a
/// broadcast is stable after the last read of any node that lacks it.
/// </summary>
internal sealed class GossipGlomers(TimeSpan headsInterval) : Scenario
{
    private const int BroadcastsPerSecond = 50;
    private static readonly TimeSpan Length = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Hop = TimeSpan.FromMilliseconds(100);

    protected override void Play(Trial trial)
    {
        var cluster = trial.In(Cluster.Started(Overlay.ShapeOf(trial) with
        {
            DelayOf = (_, _) => Hop,
            Tune = options => options with
            {
                Mesh = new()
                {
                    Degree = 6,
                    DegreeMin = 5,
                    DegreeMax = 7,
                    FirstLinks = 7,
                    HeadsBurst = 2, // The run is shorter than the usual burst lasts.
                },
                Times = options.Times with
                {
                    HeadsInterval = headsInterval,
                    PullGrace = 4 * Hop,
                    RoundInterval = 25 * headsInterval,
                },
            },
        }));
        SimulatedNode[] nodes = [.. cluster.Nodes];
        cluster.RunFor(Overlay.Settling);
        Overlay.Write(cluster, nodes, TimeSpan.FromSeconds(5), BroadcastsPerSecond);

        var (before, began) = (cluster.Network.Messages, cluster.Time.Now);
        using var spread = new Spread(cluster);
        Overlay.Write(cluster, nodes, Length, BroadcastsPerSecond);
        var messages = cluster.Network.Messages - before;
        cluster.RunFor(TimeSpan.FromSeconds(1));

        var random = new Random(trial.Seed);
        var operations = (int)(2 * Length.TotalSeconds * BroadcastsPerSecond);
        var reads = Enumerable.Range(0, operations / 2)
            .Select(i => (random.Next(nodes.Length), began + (i * Length / (operations / 2))))
            .ToArray();
        trial.Figures["lost"] = spread.Lost;
        trial.Figures["messages_mean"] = (double)messages / operations;
        trial.Figures["stable_p50_ms"] = spread.LastMissing(0.5, reads);
        trial.Figures["stable_ms"] = spread.LastMissing(1, reads);
        trial.Figures["everywhere_ms"] = spread.Everywhere(1);
    }
}
