using System.Globalization;
using Akka;
using Akka.Actor;
using Akka.Configuration;

namespace Gossip.Actors.Node.Lifecycle;

/// <summary>
/// Maps the phases of an application's actor system onto the stop of its node. Running work ends
/// before the system stops its shards and leaves its cluster. The node stops in the last phase
/// before the actors end, so they may publish until then.
/// </summary>
internal static class AkkaShutdown
{
    public const string TimeoutSetting = $"akka.coordinated-shutdown.phases.{Phase}.timeout";

    private const string DefaultTimeoutSetting = "akka.coordinated-shutdown.default-phase-timeout";
    private const string Phase = CoordinatedShutdown.PhaseBeforeActorSystemTerminate;
    private const string DrainPhase = CoordinatedShutdown.PhaseServiceRequestsDone;

    /// <summary>The share of that phase's timeout to wait, so that Akka logs no warning.</summary>
    private const double DrainShare = 0.8;

    /// <summary>
    /// Lengthens the phase to the stop timeout, unless the application has set a timeout for it.
    /// Akka.NET reads the phases once, so this must happen while the system starts.
    /// </summary>
    public static void LengthenPhase(TimeSpan stopTimeout, Settings settings)
    {
        var builtIn = ConfigurationFactory.Default().GetTimeSpan(DefaultTimeoutSetting);
        if (stopTimeout > builtIn && settings.Config.GetTimeSpan(DefaultTimeoutSetting) == builtIn)
        {
            var milliseconds = (long)Math.Ceiling(stopTimeout.TotalMilliseconds);
            settings.InjectTopLevelFallback(ConfigurationFactory.ParseString(string.Create(
                CultureInfo.InvariantCulture, $"{TimeoutSetting} = {milliseconds}ms")));
        }
    }

    /// <summary>Returns the node's plan, shortened if the application limits its phase.</summary>
    public static StopPlan PlanFor(GossipSetup setup, ActorSystem system)
    {
        var plan = setup.Options.Times.StopPlanIn(setup.Parts.FindHostTime(system));
        return setup.IsOwn
            ? plan
            : plan.EndingAfter(CoordinatedShutdown.Get(system).Timeout(Phase));
    }

    public static void Include(ActorSystem system, NodeLifecycle lifecycle)
    {
        AddTask(system, Phase, "gossip", lifecycle.StopAsync);

        // The system may also end without those phases: then callers that wait for the node get an
        // error.
        system.RegisterOnTermination(() => _ = lifecycle.StopAsync());
    }

    /// <summary>Makes an application's system, but not a node's own, wait for running work.
    /// </summary>
    public static void AddDrain(
        ActorSystem system, TimeProvider time, string name, Func<Task> drain)
    {
        if (!GossipSetup.Get(system).IsOwn)
        {
            var waitMax = CoordinatedShutdown.Get(system).Timeout(DrainPhase) * DrainShare;
            AddTask(
                system, DrainPhase, name,
                () => drain().WaitAsync(waitMax, time).IgnoreFailureAsync());
        }
    }

    private static void AddTask(ActorSystem system, string phase, string name, Func<Task> step) =>
        CoordinatedShutdown.Get(system).AddTask(phase, name, async () =>
        {
            await step().ConfigureAwait(false);
            return Done.Instance;
        });
}
