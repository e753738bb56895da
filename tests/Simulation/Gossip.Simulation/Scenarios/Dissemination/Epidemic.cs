using Gossip.Actors.Protocol;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Counts the intervals until rounds alone have brought an entry from one node to all; a share of
/// the rounds fails. <c>c</c> is that number divided by log2 of the number of nodes.
/// </summary>
internal sealed class Epidemic(double failing) : Scenario
{
    protected override void Play(Trial trial)
    {
        var cluster = trial.In(Cluster.Started(Overlay.ShapeOf(trial) with
        {
            Tune = options => options with { Push = false },
        }));
        cluster.RunFor(Overlay.Settling);
        foreach (var node in cluster.Nodes)
        {
            node.Lie = message => message is GossipMessage.AntiEntropy { Step: RoundStep.Summary }
                && cluster.Draw.Chance(failing) ? null : message;
        }

        var spread = Overlay.Measure(cluster, cluster.Nodes, [cluster[0]], 1);
        var intervals = spread.Everywhere(1)
            / cluster[0].Options.Times.RoundInterval.TotalMilliseconds;
        trial.Figures["lost"] = spread.Lost;
        trial.Figures["intervals_max"] = intervals;
        trial.Figures["c_max"] = intervals / Math.Log2(trial.Nodes);
    }
}
