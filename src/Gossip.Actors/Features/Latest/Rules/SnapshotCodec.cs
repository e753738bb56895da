using System.Text;

namespace Gossip.Actors.Features.Latest.Rules;

/// <summary>
/// Encodes the content of a snapshot, as docs/internals/latest-values.md describes it.
/// <see cref="SnapshotPart"/> divides the result into messages, and <see cref="SnapshotDecoder"/>
/// reads it.
/// </summary>
internal static class SnapshotCodec
{
    /// <summary>The most bytes that a covered log takes.</summary>
    public const int LogBytes = LogId.Bytes + 8;

    public const byte Version = 1;

    /// <summary>Keeps the buffer of most pieces off the large object heap.</summary>
    private const int PieceBytes = 32 * 1024;

    /// <summary>
    /// Returns the bytes in pieces, because a snapshot can be as large as all values together. Each
    /// piece is valid only until the next one is read.
    /// </summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Encode(SnapshotContent snapshot)
    {
        var logs = snapshot.Cover.Components.Keys.Union(snapshot.Writes.Select(w => w.Dot.Log))
            .Order().ToArray();
        var writer = new MessageWriter(Version).Varint((ulong)logs.Length);
        var name = new byte[LogId.Bytes];
        foreach (var log in logs)
        {
            log.Write(name);
            writer.Bytes(name).Varint((ulong)snapshot.Cover.Get(log));
        }

        writer.Varint((ulong)snapshot.Writes.Count);
        foreach (var write in snapshot.Writes)
        {
            if (writer.Length >= PieceBytes)
            {
                yield return writer.Message;
                writer.Clear();
            }

            WriteText(writer, write.Key);
            writer.Varint((ulong)write.Version)
                .Varint((ulong)Array.BinarySearch(logs, write.Dot.Log))
                .Varint((ulong)write.Dot.Seq)
                .Varint((ulong)write.Index);
            WriteContent(writer, write.Content);
        }

        yield return writer.Message;
    }

    private static void WriteContent(MessageWriter writer, Payload content)
    {
        writer.Varint((ulong)content.Headers.Length);
        foreach (var (name, value) in content.Headers)
        {
            WriteText(writer, name);
            WriteText(writer, value);
        }

        writer.Varint((ulong)content.Data.Length).Bytes(content.Data.Span);
    }

    private static void WriteText(MessageWriter writer, string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        writer.Varint((ulong)bytes.Length).Bytes(bytes);
    }
}
