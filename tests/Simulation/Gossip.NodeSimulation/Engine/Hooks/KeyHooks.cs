using System.Numerics;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Gossip.Actors.Platform;

namespace Gossip.NodeSimulation;

/// <summary>
/// Makes the keys and signatures of simulated nodes repeatable. Random signatures would change the
/// sizes of compressed frames. The nodes still verify every signature.
/// </summary>
internal static class KeyHooks
{
    private const int NumberBytes = 32;

    private static readonly ConditionalWeakTable<ECDsa, KeyNumbers> Numbers = [];

    public static void Install()
    {
        Hook.Before(Hook.Find(typeof(ECDsa), nameof(ECDsa.Create), [typeof(ECCurve)]), CreateKey);
        Type[] signing = [typeof(byte[]), typeof(DSASignatureFormat)];
        Hook.Before(Hook.Find(typeof(ECDsa), nameof(ECDsa.SignHash), signing), Sign);
    }

    private static bool CreateKey(ECCurve curve, ref ECDsa __result)
    {
        var secret = RandomSource.NextBytes(NumberBytes);
        __result = ECDsa.Create(new ECParameters { Curve = curve, D = secret });
        return false;
    }

    /// <summary>ECDSA with the nonce 1. The signature is valid, and gives the key away.</summary>
    private static bool Sign(ECDsa __instance, byte[] hash, ref byte[] __result)
    {
        var (r, secret, order) = Numbers.GetValue(__instance, ReadNumbers);
        var s = (ToNumber(hash) + (r * secret)) % order;
        __result = [.. ToBytes(r), .. ToBytes(s)];
        return false;
    }

    private static KeyNumbers ReadNumbers(ECDsa key)
    {
        var parameters = key.ExportExplicitParameters(includePrivateParameters: true);
        var curve = parameters.Curve;
        return new(ToNumber(curve.G.X), ToNumber(parameters.D), ToNumber(curve.Order));
    }

    private static BigInteger ToNumber(ReadOnlySpan<byte> bytes) =>
        new(bytes, isUnsigned: true, isBigEndian: true);

    private static byte[] ToBytes(BigInteger number)
    {
        var digits = number.ToByteArray(isUnsigned: true, isBigEndian: true);
        return [.. new byte[NumberBytes - digits.Length], .. digits];
    }

    private sealed record KeyNumbers(BigInteger GeneratorX, BigInteger Secret, BigInteger Order);
}
