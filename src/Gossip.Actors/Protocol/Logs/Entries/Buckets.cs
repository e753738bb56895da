using System.Numerics;
using System.Text;

namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>
/// Divides the messages of a topic into 64 buckets, and the buckets among workers. A set of buckets
/// is a number with one bit for each.
/// </summary>
/// <remarks>
/// These functions are part of the protocol. If two workers put a message into different buckets,
/// each could pass over it as the other's. That is also why the key is read from the message, and
/// is not computed by the worker's application, whose versions may differ.
/// </remarks>
internal static class Buckets
{
    public const int Count = 64;

    /// <summary>The payload header that holds the partition key.</summary>
    public const string KeyHeader = "partition-key";

    private const string KeylessPrefix = "mqtt-spread-";

    /// <summary>
    /// Whether a group ignores partition keys, as those of MQTT's shared subscriptions do. It
    /// follows from the name, so that the workers of a group cannot disagree about it.
    /// </summary>
    public static bool AreKeylessIn(string group) => GroupId.IsMqttName(group, KeylessPrefix);

    /// <summary>The copies of a message share a bucket, so that one worker sees them all.</summary>
    public static int Of(EntryId entry, int index, Payload payload, bool isKeyless = false) =>
        (int)(HashOf(new MessageReference(entry, index), payload, isKeyless) % Count);

    /// <summary>Returns the hash from which the bucket of a message follows.</summary>
    public static ulong HashOf(MessageReference place, Payload payload, bool isKeyless) =>
        isKeyless ? WithoutKey(place, payload)
        : (payload.HeaderOf(KeyHeader) ?? payload.HeaderOf(Payload.MessageIdHeader)) is { } key
            ? HashOf(key)
            : HashOf(place);

    /// <summary>Returns the hash of a copy's withdrawn original; null if that is its own.</summary>
    public static ulong? HashOfOriginal(MessageReference place, Payload payload) =>
        payload.HeaderOf(Payload.OriginalHeader) is not null && payload.HeaderOf(KeyHeader) is null
            ? WithoutKey(place, payload)
            : null;

    /// <summary>
    /// Rendezvous hashing: the worker with the highest weight gets the bucket. So a worker that
    /// joins or leaves moves only the buckets that it takes or had.
    /// </summary>
    public static ulong Weight(ulong worker, int bucket) => Mix(worker + Mix((ulong)bucket + 1));

    public static ulong HashOf(string text)
    {
        var most = Encoding.UTF8.GetMaxByteCount(text.Length);
        var bytes = most <= 512 ? stackalloc byte[most] : new byte[most];
        return HashOf(bytes[..Encoding.UTF8.GetBytes(text, bytes)]);
    }

    /// <summary>FNV-1a, mixed once more because its low bits are weak.</summary>
    public static ulong HashOf(ReadOnlySpan<byte> bytes)
    {
        var hash = 0xcbf29ce484222325;
        foreach (var value in bytes)
        {
            hash = (hash ^ value) * 0x100000001b3;
        }

        return Mix(hash);
    }

    public static ulong Bit(int bucket) => 1UL << bucket;

    public static bool Has(ulong buckets, int bucket) => (buckets & Bit(bucket)) != 0;

    public static IEnumerable<int> In(ulong buckets)
    {
        for (; buckets != 0; buckets &= buckets - 1)
        {
            yield return BitOperations.TrailingZeroCount(buckets);
        }
    }

    /// <summary>
    /// The id that was given to the copy of a withdrawn message leads to the original's bucket only
    /// together with the key, so such a copy is placed by the original that its id names.
    /// </summary>
    private static ulong WithoutKey(MessageReference place, Payload payload) =>
        payload.HeaderOf(Payload.MessageIdHeader) is not { } id ? HashOf(place)
        : MessageReference.OriginalNamedBy(id) is { } original ? HashOf(original)
        : HashOf(id);

    private static ulong HashOf(MessageReference place) =>
        Mix(place.Entry.Hash.A + (ulong)place.Index);

    /// <summary>The finalizer of SplitMix64.</summary>
    private static ulong Mix(ulong value)
    {
        value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9;
        value = (value ^ (value >> 27)) * 0x94d049bb133111eb;
        return value ^ (value >> 31);
    }
}
