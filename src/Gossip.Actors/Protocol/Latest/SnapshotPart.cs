using System.Globalization;

namespace Gossip.Actors.Protocol;

/// <summary>Identifies one message of a snapshot. Its header reads <c>ID/INDEX/COUNT</c>.</summary>
/// <param name="Id">A random number that tells the snapshots of one log apart.</param>
/// <param name="Index">Counts from 0.</param>
/// <param name="Count">The number of parts.</param>
internal readonly record struct SnapshotPart(ulong Id, int Index, int Count)
{
    public const string Header = "gossip-snapshot";

    /// <summary>Small enough that other messages do not wait long behind a part.</summary>
    public const int BytesMax = 256 * 1024;

    /// <summary>Limits a snapshot to 1 GiB, because it is decoded from one array.</summary>
    public const int CountMax = 4096;

    public static bool IsPart(Payload payload) => payload.HeaderOf(Header) is not null;

    /// <summary>Returns the messages of an encoded snapshot, to be written in this order.</summary>
    public static IEnumerable<Payload> Split(
        ReadOnlyMemory<byte> snapshot, ulong id, int bytesEach = BytesMax)
    {
        var count = (snapshot.Length + bytesEach - 1) / bytesEach;
        for (var index = 0; index < count; index++)
        {
            var rest = snapshot[(index * bytesEach)..];
            var label = FormattableString.Invariant($"{id}/{index}/{count}");
            yield return new(rest[..Math.Min(bytesEach, rest.Length)], [new(Header, label)]);
        }
    }

    /// <summary>Returns null if the message is not a well-formed part.</summary>
    public static SnapshotPart? Read(Payload payload) =>
        payload.HeaderOf(Header)?.Split('/', 3).Select(NumberIn).ToArray()
            is [{ } id, { } index, { } count]
        && index < count && count <= CountMax && payload.Data.Length <= BytesMax
            ? new(id, (int)index, (int)count)
            : null;

    private static ulong? NumberIn(string text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;
}
