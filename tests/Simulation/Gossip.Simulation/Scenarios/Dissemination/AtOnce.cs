using Gossip.Actors.Protocol;

namespace Gossip.Simulation.Scenarios;

/// <summary>Every node publishes as soon as it is connected with one other.</summary>
internal sealed class AtOnce : Scenario
{
    protected override void Play(Trial trial)
    {
        var cluster = trial.In(new(Overlay.ShapeOf(trial)));
        var silent = cluster.Nodes.ToHashSet();
        cluster.Watch.Happened += (node, effect) =>
        {
            if (effect is Effect.Tell(Signal.Subscribed { IsSubscribed: true })
                && silent.Remove(node))
            {
                cluster.Time.In(TimeSpan.Zero, () => node.Publish("t", [1]));
            }
        };
        foreach (var node in cluster.Nodes)
        {
            node.Start();
        }

        using var spread = new Spread(cluster);
        cluster.RunUntil(TimeSpan.FromSeconds(20), () => silent.Count == 0 && spread.Lost == 0);
        trial.Figures["lost"] = spread.Lost + silent.Count;
        trial.Figures["everywhere_ms"] = spread.Everywhere(1);
    }
}
