using System.Security.Cryptography;

namespace Gossip.Actors.Runtime;

/// <summary>The randomness that a running node passes to its state machines.</summary>
internal static class RandomSource
{
    public static ulong NextNumber() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8));

    public static Random NewGenerator() => new(RandomNumberGenerator.GetInt32(int.MaxValue));
}
