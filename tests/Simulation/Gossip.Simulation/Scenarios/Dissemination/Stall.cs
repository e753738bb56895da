using Gossip.Actors.Protocol;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// One node does nothing for 20 s, as after SIGSTOP. Counts the links that others lose among each
/// other, and what anybody lacks in the end.
/// </summary>
internal sealed class Stall : Scenario
{
    private static readonly TimeSpan Length = TimeSpan.FromSeconds(20);

    protected override void Play(Trial trial)
    {
        var cluster = trial.In(Cluster.Started(Overlay.ShapeOf(trial)));
        cluster.RunFor(Overlay.Settling);
        var (stalled, dropped) = (cluster.Nodes[^1], 0);
        cluster.Watch.Happened += (node, effect) =>
            dropped += effect is Effect.Tell(Signal.PeerDown(var link, _))
                && node != stalled && node.EndOf(link)?.Other.Node != stalled ? 1 : 0;
        stalled.Freeze(Length);
        using var spread = new Spread(cluster);
        Overlay.Write(cluster, Overlay.AuthorsOf(cluster.Nodes), Length, perSecond: 1);
        cluster.RunUntil(Length, () => spread.Lost == 0);
        trial.Figures["lost"] = spread.Lost;
        trial.Figures["others_dropped"] = dropped;
    }
}
