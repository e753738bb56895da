namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Measures how entries spread: copies, hops, and the time until everybody has them; then again
/// after something has happened to the network.
/// </summary>
internal sealed class Disseminate(Disturbance disturbance) : Scenario
{
    private static readonly TimeSpan Busy = TimeSpan.FromSeconds(3);

    /// <summary>Links that push each log to a node.</summary>
    public int Sources { get; init; } = 1;

    /// <summary>Nodes know more peers than they are connected with.</summary>
    public bool Discovers { get; init; }

    protected override void Play(Trial trial)
    {
        var memory = GC.GetTotalMemory(forceFullCollection: true);
        var cluster = trial.In(Cluster.Started(Overlay.ShapeOf(trial) with
        {
            Discovers = Discovers,
            Tune = options => options with { Mesh = new() { Sources = Sources } },
        }));
        var authors = Overlay.AuthorsOf(cluster.Nodes);
        cluster.RunFor(Overlay.Settling);
        var links = cluster.Nodes.Select(n => n.Record.Subscribers.Count).ToArray();
        Broken.Unless(links.Min() > 0, "a node is not connected");
        var bytes = cluster.Network.Bytes;
        cluster.RunFor(TimeSpan.FromSeconds(2));
        var idle = (cluster.Network.Bytes - bytes) / 2.0 / trial.Nodes;
        memory = GC.GetTotalMemory(forceFullCollection: true) - memory;

        var first = Overlay.Measure(cluster, cluster.Nodes, authors, 1);
        var warm = Overlay.Measure(cluster, cluster.Nodes, authors, 5);
        var cpu = Environment.CpuUsage.TotalTime;
        Overlay.Write(cluster, authors, Busy, perSecond: 1);
        cpu = Environment.CpuUsage.TotalTime - cpu;
        disturbance(cluster, authors);
        var next = Overlay.Measure(cluster, cluster.Nodes, authors, 1);
        var later = Overlay.Measure(cluster, cluster.Nodes, authors, 1);

        var figures = trial.Figures;
        figures["lost"] = first.Lost + warm.Lost + next.Lost + later.Lost;
        figures["links_mean"] = links.Average();
        figures["idle_bytes_mean"] = idle;
        figures["memory_bytes_mean"] = (double)memory / trial.Nodes;
        figures["cpu_mean"] = cpu / Busy;
        figures["first_copies_mean"] = first.CopiesMean;
        figures["first_copies_max"] = first.CopiesMax;
        figures["first_p99_ms"] = first.Milliseconds(0.99);
        figures["copies_mean"] = warm.CopiesMean;
        figures["hops_p99"] = warm.Hops(0.99);
        figures["p50_ms"] = warm.Milliseconds(0.5);
        figures["p99_ms"] = warm.Milliseconds(0.99);
        figures["last_mean"] = warm.LastMean;
        figures["last_ms"] = warm.Milliseconds(1);
        figures["then_copies_mean"] = next.CopiesMean;
        figures["then_p99_ms"] = next.Milliseconds(0.99);
        figures["then_last_ms"] = next.Milliseconds(1);
        figures["then_late_mean"] = next.LatePercent;
        figures["then_second_p99_ms"] = later.Milliseconds(0.99);
    }
}
