namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Measures the bytes on all links for each byte of payload that a node gets: one author writes 50
/// entries of 1 KiB a second. Heads and rounds are included.
/// </summary>
internal sealed class WireBytes(int sources) : Scenario
{
    private const int PayloadBytes = 1024;
    private static readonly TimeSpan Length = TimeSpan.FromSeconds(10);

    protected override void Play(Trial trial)
    {
        var cluster = trial.In(Cluster.Started(Overlay.ShapeOf(trial) with
        {
            Tune = options => options with { Mesh = new() { Sources = sources } },
        }));
        SimulatedNode[] authors = [cluster[0]];
        cluster.RunFor(Overlay.Settling);
        Overlay.Write(cluster, authors, TimeSpan.FromSeconds(1), perSecond: 50, PayloadBytes);

        var before = cluster.Network.Bytes;
        using var spread = new Spread(cluster);
        Overlay.Write(cluster, authors, Length, perSecond: 50, PayloadBytes);
        cluster.RunUntil(TimeSpan.FromSeconds(10), () => spread.Lost == 0);
        trial.Figures["lost"] = spread.Lost;
        trial.Figures["wire_bytes_mean"] =
            (double)(cluster.Network.Bytes - before) / (PayloadBytes * spread.Stored);
    }
}
