using Akka.Streams.Implementation;
using Akka.Util;
using Akka.Util.Internal;
using HarmonyLib;

namespace Gossip.NodeSimulation;

/// <summary>Resets the static state from which Akka.NET takes the ids of actors.</summary>
internal static class AkkaState
{
    public static void BeginRun(long seed)
    {
        var generators = AccessTools.Field(typeof(ThreadLocalRandom), "_rng").GetValue(null);
        ((ThreadLocal<Random>)generators!).Value = new Dice(seed, "akka");
        ResetCounter("Akka.Remote.Transport.AkkaProtocolTransport, Akka.Remote", "UniqueId");
        ResetCounter("Akka.Event.EventStream, Akka", "UnsubscribersCounter");
        var streamNames = Traverse.Create<StreamSupervisor>().Field("ActorName");
        streamNames.Field<AtomicCounterLong>("_counter").Value.GetAndSet(0);
    }

    private static void ResetCounter(string type, string field) =>
        ((AtomicCounter)AccessTools.Field(Hook.FindType(type), field).GetValue(null)!).GetAndSet(0);
}
