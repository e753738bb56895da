using Gossip.Actors.Protocol;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// A share of the nodes is hostile and behaves as its plan says. Measures how the entries of honest
/// authors come to the honest nodes: at first, and when the attack has gone on for a while.
/// </summary>
internal sealed class Attack(double hostile) : Scenario
{
    /// <summary>What hostile nodes say instead; the node is the first author.</summary>
    public required Func<SimulatedNode, Func<GossipMessage, GossipMessage?>> Lie { get; init; }

    /// <summary>They are honest until the mesh and its lanes are settled.</summary>
    public bool IsCovert { get; init; }

    /// <summary>Authors that hostile nodes dial, and nobody else; 0: they dial at random.
    /// </summary>
    public int Targets { get; init; }

    protected override void Play(Trial trial)
    {
        var honest = trial.Nodes - (int)(trial.Nodes * hostile);
        var targets = Enumerable.Range(0, Targets).Select(i => i * honest / Targets).ToArray();
        var cluster = trial.In(new(Overlay.ShapeOf(
            trial, node => node >= honest && Targets > 0 ? targets : null) with
        {
            Discovers = hostile > 0.5, // Else some honest nodes know no other.
        }));
        var (good, bad) = (cluster.Nodes[..honest], cluster.Nodes[honest..]);
        var authors = Overlay.AuthorsOf(good);
        cluster.Watch.Culprits.UnionWith(bad.Select(node => node.Did));
        if (!IsCovert)
        {
            Turn();
        }

        foreach (var node in cluster.Nodes)
        {
            node.Start();
        }

        cluster.RunFor(Overlay.Settling);
        if (IsCovert)
        {
            Overlay.Measure(cluster, good, authors, 4);
            Turn();
        }

        var first = Overlay.Measure(cluster, good, authors, 1);
        var second = Overlay.Measure(cluster, good, authors, 4);
        var figures = trial.Figures;
        figures["lost"] = first.Lost + second.Lost;
        figures["hostile_mean"] = bad.Length;
        figures["first_p99_ms"] = first.Milliseconds(0.99);
        figures["first_last_ms"] = first.Milliseconds(1);
        figures["copies_mean"] = second.CopiesMean;
        figures["p50_ms"] = second.Milliseconds(0.5);
        figures["p99_ms"] = second.Milliseconds(0.99);
        figures["last_ms"] = second.Milliseconds(1);

        void Turn()
        {
            foreach (var node in bad)
            {
                node.Lie = Lie(authors[0]);
            }
        }
    }
}
