using System.Buffers;
using System.Collections.Immutable;
using System.Text;
using System.Text.Unicode;

namespace Gossip.Actors.Features.Latest.Rules;

/// <summary>Reads what <see cref="SnapshotCodec"/> has written, while its parts arrive.</summary>
/// <param name="keep">
/// Returns a write that can be kept. The one that it gets refers to a buffer that is used again.
/// </param>
internal sealed class SnapshotDecoder(Func<KeyedWrite, KeyedWrite> keep)
{
    private readonly ArrayBufferWriter<byte> _unread = new();
    private readonly List<KeyValuePair<LogId, long>> _logs = [];
    private readonly List<KeyedWrite> _writes = [];
    private ulong? _logCount;
    private ulong? _writeCount;

    /// <summary>Reads the items that these bytes complete.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        _unread.Write(bytes);
        var rest = _unread.WrittenMemory;
        var reader = new MessageReader(rest.Span);

        // A malformed item looks like an incomplete one, and is left over at the end.
        while (TryReadItem(ref reader))
        {
            rest = rest[^reader.Length..];
        }

        if (rest.Length < _unread.WrittenCount)
        {
            _unread.ResetWrittenCount();
            _unread.Write(rest.Span);
        }
    }

    /// <summary>Returns null if the bytes were malformed or had an unknown version.</summary>
    public SnapshotContent? Finish()
    {
        // A log that is not covered is listed only for the sake of its writes.
        var uncovered = _logs.Where(log => log.Value == 0).Select(log => log.Key);
        return _unread.WrittenCount == 0 && (ulong)_writes.Count == _writeCount
            && !uncovered.Except(_writes.Select(write => write.Dot.Log)).Any()
            ? new(VectorClock.Of(_logs.Where(log => log.Value > 0)), _writes.ToArray())
            : null;
    }

    private static ulong? ReadCount(ref MessageReader reader) =>
        reader.Varint() is var count && !reader.HasFailed ? count : null;

    private static ImmutableArray<KeyValuePair<string, string>>? ReadHeaders(
        ref MessageReader reader, ImmutableArray<KeyValuePair<string, string>> previous)
    {
        var count = reader.Count(KeyedWrite.HeaderOverhead);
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

    private bool TryReadItem(ref MessageReader reader)
    {
        if (_logCount is null)
        {
            _logCount = reader.Byte() == SnapshotCodec.Version ? ReadCount(ref reader) : null;
            return _logCount is not null;
        }

        if ((ulong)_logs.Count < _logCount)
        {
            return TryReadLog(ref reader);
        }

        if (_writeCount is null)
        {
            _writeCount = ReadCount(ref reader);
            return _writeCount is not null;
        }

        return (ulong)_writes.Count < _writeCount && TryReadWrite(ref reader);
    }

    private bool TryReadLog(ref MessageReader reader)
    {
        var name = reader.Bytes(LogId.Bytes);
        var last = reader.Varint();
        if (reader.HasFailed || LogId.Read(name) is not { } log || last > Dot.SeqMax
            || (_logs is [.., var previous] && log.CompareTo(previous.Key) <= 0))
        {
            return false;
        }

        _logs.Add(new(log, (long)last));
        return true;
    }

    private bool TryReadWrite(ref MessageReader reader)
    {
        var previous = _writes.LastOrDefault();
        var key = ReadText(ref reader, null);
        var version = reader.Varint();
        var log = reader.Varint();
        var seq = reader.Varint();
        var index = reader.Varint();
        var headers = ReadHeaders(ref reader, previous?.Content.Headers ?? []);
        var length = reader.Bytes(reader.Count(1)).Length;
        if (reader.HasFailed || key is null || headers is null || !KeyedWrite.IsValidKey(key)
            || string.CompareOrdinal(previous?.Key, key) >= 0 || version > long.MaxValue
            || log >= (ulong)_logs.Count || seq is 0 or > Dot.SeqMax
            || index >= ProtocolLimits.PayloadsPerEntryMax)
        {
            return false;
        }

        var data = _unread.WrittenMemory[^(reader.Length + length)..^reader.Length];
        var dot = new Dot(_logs[(int)log].Key, (long)seq);
        _writes.Add(keep(new(key, (long)version, dot, (int)index, new(data, headers.Value))));
        return true;
    }
}
