using System.Buffers;
using System.Globalization;

namespace Gossip.Actors.Features.Latest.Rules;

/// <summary>Identifies one message of a snapshot. Its header reads <c>ID/INDEX/COUNT</c>.</summary>
/// <param name="Id">A random number that tells the snapshots of one log apart.</param>
/// <param name="Index">Counts from 0.</param>
/// <param name="Count">The number of parts.</param>
internal readonly record struct SnapshotPart(ulong Id, int Index, int Count)
{
    public const string Header = LatestHeaders.Snapshot;

    /// <summary>Small enough that other messages do not wait long behind a part.</summary>
    public const int BytesMax = 256 * 1024;

    /// <summary>Limits a snapshot to 1 GiB.</summary>
    public const int CountMax = 4096;

    /// <summary>Encodes the messages of a snapshot one by one, to be written in this order.
    /// </summary>
    public static (long Bytes, IEnumerable<Payload> Parts) Split(
        SnapshotContent snapshot, ulong id, int bytesEach = BytesMax)
    {
        // Every part names their number, so the snapshot is encoded twice.
        var bytes = SnapshotCodec.Encode(snapshot).Sum(piece => (long)piece.Length);
        var count = (bytes + bytesEach - 1) / bytesEach;
        var parts = Cut(SnapshotCodec.Encode(snapshot), bytesEach).Select((data, index) =>
            new Payload(data, [new(Header, FormattableString.Invariant($"{id}/{index}/{count}"))]));
        return (bytes, parts);
    }

    /// <summary>Returns null if the message is not a well-formed part.</summary>
    public static SnapshotPart? Read(Payload payload) =>
        payload.HeaderOf(Header)?.Split('/', 3).Select(NumberIn).ToArray()
            is [{ } id, { } index, { } count]
        && index < count && count <= CountMax && payload.Data.Length <= BytesMax
            ? new(id, (int)index, (int)count)
            : null;

    private static IEnumerable<byte[]> Cut(IEnumerable<ReadOnlyMemory<byte>> pieces, int bytesEach)
    {
        var part = new ArrayBufferWriter<byte>();
        foreach (var piece in pieces)
        {
            for (var rest = piece; !rest.IsEmpty;)
            {
                if (part.WrittenCount == bytesEach)
                {
                    yield return part.WrittenSpan.ToArray();
                    part.ResetWrittenCount();
                }

                var length = Math.Min(rest.Length, bytesEach - part.WrittenCount);
                part.Write(rest.Span[..length]);
                rest = rest[length..];
            }
        }

        yield return part.WrittenSpan.ToArray();
    }

    private static ulong? NumberIn(string text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;
}
