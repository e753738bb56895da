using System.Security.Cryptography;
using Akka.Util;
using Akka.Util.Internal;
using Gossip.Actors.Platform;
using HarmonyLib;

namespace Gossip.NodeSimulation;

/// <summary>Seeds the randomness that does not come from the node's own source.</summary>
internal static class RandomHooks
{
    public static void Install() => Hook.Before(
        Hook.Find(typeof(ECDsa), nameof(ECDsa.Create), [typeof(ECCurve)]), CreateKey);

    /// <summary>Resets the static state from which Akka.NET takes the ids of actors.</summary>
    public static void BeginRun(long seed)
    {
        var generators = AccessTools.Field(typeof(ThreadLocalRandom), "_rng").GetValue(null);
        ((ThreadLocal<Random>)generators!).Value = new Dice(seed, "akka");
        ResetCounter("Akka.Remote.Transport.AkkaProtocolTransport, Akka.Remote", "UniqueId");
        ResetCounter("Akka.Event.EventStream, Akka", "UnsubscribersCounter");
    }

    private static void ResetCounter(string type, string field) =>
        ((AtomicCounter)AccessTools.Field(Hook.FindType(type), field).GetValue(null)!).GetAndSet(0);

    private static bool CreateKey(ECCurve curve, ref ECDsa __result)
    {
        if (SimulatedProcess.Running is null)
        {
            return true;
        }

        __result = ECDsa.Create(new ECParameters { Curve = curve, D = RandomSource.NextBytes(32) });
        return false;
    }
}
