using System.Globalization;
using Akka;
using Akka.Actor;
using Akka.Configuration;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Stops a node with the application's actor system, in the last phase before the actors end: until
/// then they may publish.
/// </summary>
internal static class ApplicationShutdown
{
    public const string TimeoutSetting = $"akka.coordinated-shutdown.phases.{Phase}.timeout";

    private const string DefaultTimeoutSetting = "akka.coordinated-shutdown.default-phase-timeout";
    private const string Phase = CoordinatedShutdown.PhaseBeforeActorSystemTerminate;

    /// <summary>
    /// Lengthens the phase to the stop timeout, unless the application has set a timeout for it.
    /// Akka.NET reads the phases once, so this must happen while the system starts.
    /// </summary>
    public static void Allow(TimeSpan stopTimeout, Settings settings)
    {
        var builtIn = ConfigurationFactory.Default().GetTimeSpan(DefaultTimeoutSetting);
        if (stopTimeout > builtIn && settings.Config.GetTimeSpan(DefaultTimeoutSetting) == builtIn)
        {
            var milliseconds = (long)Math.Ceiling(stopTimeout.TotalMilliseconds);
            settings.InjectTopLevelFallback(ConfigurationFactory.ParseString(string.Create(
                CultureInfo.InvariantCulture, $"{TimeoutSetting} = {milliseconds}ms")));
        }
    }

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
