using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Akka.Util;
using Gossip.Actors.Platform;
using HarmonyLib;

namespace Gossip.NodeSimulation;

/// <summary>Seeds the randomness that does not come from the node's own source.</summary>
internal static class RandomHooks
{
    public static void Install() => Hook.Before(
        Hook.Find(typeof(ECDsa), nameof(ECDsa.Create), [typeof(ECCurve)]), CreateKey);

    /// <summary>
    /// Gives strings and <see cref="HashCode"/> the same hashes in every process. Akka.NET stops
    /// the children of an actor in the order of such hashes. Call it before anything is hashed.
    /// </summary>
    public static void FixHashSeeds()
    {
        _ = HashCode.Combine("Runs the static constructors.");
        StringSeed(null) = 1;
        HashCodeSeed(default) = 1;
    }

    /// <summary>Sets the generator from which Akka.NET takes the ids of actors.</summary>
    public static void SeedAkka(Random random)
    {
        var generators = AccessTools.Field(typeof(ThreadLocalRandom), "_rng").GetValue(null);
        ((ThreadLocal<Random>)generators!).Value = random;
    }

    private static bool CreateKey(ECCurve curve, ref ECDsa __result)
    {
        if (SimulatedProcess.Running is null)
        {
            return true;
        }

        __result = ECDsa.Create(new ECParameters { Curve = curve, D = RandomSource.NextBytes(32) });
        return false;
    }

    [UnsafeAccessor(UnsafeAccessorKind.StaticField, Name = "<DefaultSeed>k__BackingField")]
    private static extern ref ulong StringSeed([UnsafeAccessorType("System.Marvin")] object? type);

    [UnsafeAccessor(UnsafeAccessorKind.StaticField, Name = "s_seed")]
    private static extern ref uint HashCodeSeed(HashCode type);
}
