using System.Collections.Immutable;
using System.Text;
using System.Text.Unicode;
using Gossip.Actors.SetReconciliation;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Encodes the content of a snapshot, as docs/reference/latest-values.md describes it.
/// <see cref="SnapshotPart"/> divides the result into messages.
/// </summary>
internal static class SnapshotCodec
{
    /// <summary>The most bytes that a covered log takes.</summary>
    public const int LogBytes = LogId.Bytes + 8;

    private const byte Version = 1;

    /// <summary>What the version, the place and the lengths of a write usually take.</summary>
    private const int WriteOverhead = 20;

    private const int WriteBytesMin = 8;
    private const int HeaderOverhead = 2;

    public static int SizeOf(string key, Payload content)
    {
        var bytes = WriteOverhead + Encoding.UTF8.GetByteCount(key) + content.Data.Length;
        foreach (var (name, value) in content.Headers)
        {
            bytes += HeaderOverhead + Encoding.UTF8.GetByteCount(name)
                + Encoding.UTF8.GetByteCount(value);
        }

        return bytes;
    }

    public static ReadOnlyMemory<byte> Encode(SnapshotContent snapshot)
    {
        var logs = snapshot.Cover.Components.Keys.Union(snapshot.Writes.Select(w => w.Dot.Log))
            .Order().ToArray();
        var writer = new MessageWriter(Version).Varint((ulong)logs.Length);
        Span<byte> name = stackalloc byte[LogId.Bytes];
        foreach (var log in logs)
        {
            log.Write(name);
            writer.Bytes(name).Varint((ulong)snapshot.Cover.Get(log));
        }

        writer.Varint((ulong)snapshot.Writes.Count);
        foreach (var write in snapshot.Writes.OrderBy(w => w.Key, StringComparer.Ordinal))
        {
            WriteText(writer, write.Key);
            writer.Varint((ulong)write.Version)
                .Varint((ulong)Array.BinarySearch(logs, write.Dot.Log))
                .Varint((ulong)write.Dot.Seq)
                .Varint((ulong)write.Index);
            WriteContent(writer, write.Content);
        }

        return writer.Message;
    }

    /// <summary>
    /// Returns null if the bytes are malformed or have an unknown version. The values refer to the
    /// given memory.
    /// </summary>
    public static SnapshotContent? Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new MessageReader(bytes.Span);
        if (reader.Byte() != Version || ReadLogs(ref reader) is not { } logs)
        {
            return null;
        }

        var writes = new KeyedWrite[reader.Count(WriteBytesMin)];
        KeyedWrite? previous = null;
        for (var i = 0; i < writes.Length; i++)
        {
            var write = ReadWrite(ref reader, bytes, logs, previous);
            if (write is null || string.CompareOrdinal(previous?.Key, write.Key) >= 0)
            {
                return null;
            }

            writes[i] = previous = write;
        }

        // A log that is not covered is listed only for the sake of its writes.
        var uncovered = logs.Where(log => log.Value == 0).Select(log => log.Key);
        return reader.IsWellFormed && !uncovered.Except(writes.Select(w => w.Dot.Log)).Any()
            ? new(VectorClock.Of(logs.Where(log => log.Value > 0)), writes)
            : null;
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

    private static KeyValuePair<LogId, long>[]? ReadLogs(ref MessageReader reader)
    {
        var logs = new KeyValuePair<LogId, long>[reader.Count(LogId.Bytes)];
        for (var i = 0; i < logs.Length; i++)
        {
            var log = LogId.Read(reader.Bytes(LogId.Bytes));
            var last = reader.Varint();
            if (log is null || last > Dot.SeqMax || (i > 0 && log.CompareTo(logs[i - 1].Key) <= 0))
            {
                return null;
            }

            logs[i] = new(log, (long)last);
        }

        return logs;
    }

    private static KeyedWrite? ReadWrite(
        ref MessageReader reader, ReadOnlyMemory<byte> bytes, KeyValuePair<LogId, long>[] logs,
        KeyedWrite? previous)
    {
        var key = ReadText(ref reader, null);
        var version = reader.Varint();
        var log = reader.Varint();
        var seq = reader.Varint();
        var index = reader.Varint();
        if (key is null || !KeyedWrite.IsValidKey(key) || version > long.MaxValue
            || log >= (ulong)logs.Length || seq is 0 or > Dot.SeqMax
            || index >= ProtocolLimits.PayloadsPerEntryMax
            || ReadHeaders(ref reader, previous?.Content.Headers ?? []) is not { } headers)
        {
            return null;
        }

        var length = reader.Bytes(reader.Count(1)).Length;
        var data = bytes.Slice(bytes.Length - reader.Length - length, length);
        var dot = new Dot(logs[log].Key, (long)seq);
        return new(key, (long)version, dot, (int)index, new(data, headers));
    }

    /// <summary>Shares the strings of the previous write, which are mostly the same.</summary>
    private static ImmutableArray<KeyValuePair<string, string>>? ReadHeaders(
        ref MessageReader reader, ImmutableArray<KeyValuePair<string, string>> previous)
    {
        var count = reader.Count(HeaderOverhead);
        var headers = ImmutableArray.CreateBuilder<KeyValuePair<string, string>>(count);
        for (var i = 0; i < count; i++)
        {
            var likely = i < previous.Length ? previous[i] : default;
            if (ReadText(ref reader, likely.Key) is not { } name
                || ReadText(ref reader, likely.Value) is not { } value)
            {
                return null;
            }

            headers.Add(new(name, value));
        }

        return headers.MoveToImmutable();
    }

    private static string? ReadText(ref MessageReader reader, string? likely)
    {
        var bytes = reader.Bytes(reader.Count(1));
        return likely is not null && Ascii.Equals(bytes, likely) ? likely
            : Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes)
            : null;
    }
}
