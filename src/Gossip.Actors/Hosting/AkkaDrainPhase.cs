using Akka;
using Akka.Actor;

namespace Gossip.Actors.Hosting;

/// <summary>
/// Makes an application's actor system wait for running work, before it stops its shards and leaves
/// its cluster.
/// </summary>
internal static class AkkaDrainPhase
{
    private const string Phase = CoordinatedShutdown.PhaseServiceRequestsDone;

    /// <summary>The share of the phase's timeout to wait, so that Akka logs no warning.</summary>
    private const double WaitShare = 0.8;

    /// <summary>Does nothing if the node has an actor system of its own.</summary>
    public static void Add(GossipNode node, string name, Func<Task> drain)
    {
        if (GossipSetup.Get(node.System).IsOwn)
        {
            return;
        }

        var shutdown = CoordinatedShutdown.Get(node.System);
        var waitMax = shutdown.Timeout(Phase) * WaitShare;
        shutdown.AddTask(Phase, name, async () =>
        {
            await drain().WaitAsync(waitMax, node.Time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return Done.Instance;
        });
    }
}
