namespace Gossip.Simulation.Scenarios;

/// <summary>Something that happens to a network, and leaves these authors alone.</summary>
internal delegate void Disturbance(Cluster cluster, SimulatedNode[] authors);

/// <summary>What may happen between two measurements.</summary>
internal static class Disturbances
{
    /// <summary>A share of the nodes dies at once; others write a tenth of a second later.
    /// </summary>
    public static Disturbance Crash(double share) => (cluster, authors) =>
    {
        var others = cluster.Nodes.Except(authors).ToArray();
        new Random(cluster.Shape.Seed).Shuffle(others);
        Array.ForEach(others[..(int)(cluster.Nodes.Length * share)], node => node.Crash());
        cluster.RunFor(TimeSpan.FromMilliseconds(100));
    };

    /// <summary>From now on this share of all frames of gossip is lost.</summary>
    public static Disturbance Lose(double share) => (cluster, _) =>
        cluster.Faults = cluster.Faults with { Loss = share };
}
