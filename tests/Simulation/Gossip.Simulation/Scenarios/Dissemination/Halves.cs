namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Cuts the network in half, while both sides go on writing, and counts the intervals of
/// anti-entropy until all nodes hold the same.
/// </summary>
internal sealed class Halves(TimeSpan length) : Scenario
{
    protected override void Play(Trial trial)
    {
        var cluster = trial.In(Cluster.Started(Overlay.ShapeOf(trial)));
        cluster.RunFor(Overlay.Settling);
        var half = trial.Nodes / 2;
        using var all = new Spread(cluster);
        long behind;
        using (var left = new Spread(cluster, cluster.Nodes[..half]))
        using (var right = new Spread(cluster, cluster.Nodes[half..]))
        {
            cluster.Partition([.. Enumerable.Range(0, half)]);
            Overlay.Write(cluster, [.. cluster.Nodes], length, perSecond: 50);
            cluster.RunFor(TimeSpan.FromSeconds(2));
            behind = left.Lost + right.Lost;
        }

        cluster.Heal();
        var healed = cluster.Time.Now;
        cluster.RunUntil(TimeSpan.FromMinutes(1), () => all.Lost == 0);
        var interval = cluster[0].Options.Times.RoundInterval;
        trial.Figures["lost"] = all.Lost;
        trial.Figures["behind"] = behind;
        trial.Figures["intervals_max"] = (cluster.Time.Now - healed) / interval;
    }
}
