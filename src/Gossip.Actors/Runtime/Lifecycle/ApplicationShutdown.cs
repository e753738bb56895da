using Akka;
using Akka.Actor;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Stops a node with the application's actor system, in the last phase before the actors end: until
/// then they may publish.
/// </summary>
internal static class ApplicationShutdown
{
    private const string Phase = CoordinatedShutdown.PhaseBeforeActorSystemTerminate;

    /// <summary>The stop timeout, or the application's for this phase if shorter.</summary>
    public static TimeSpan Limit(TimeSpan stopTimeout, ActorSystem system) =>
        CoordinatedShutdown.Get(system).Timeout(Phase) is var longest && longest < stopTimeout
            ? longest
            : stopTimeout;

    public static void Include(GossipNode node)
    {
        CoordinatedShutdown.Get(node.System).AddTask(Phase, "gossip", async () =>
        {
            await node.DisposeAsync().ConfigureAwait(false);
            return Done.Instance;
        });

        // The system may also end without those phases: then callers that wait for the node get an
        // error.
        node.System.RegisterOnTermination(() => _ = node.DisposeAsync().AsTask());
    }
}
