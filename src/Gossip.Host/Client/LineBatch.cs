using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using Gossip.Actors.Protocol.Logs.Entries;

namespace Gossip.Host.Client;

/// <summary>Lines to publish in one request: at most 500 of them, and 256 KiB.</summary>
internal sealed class LineBatch : IDisposable
{
    /// <summary>Lines of one entry, signature and commit: more would gain little.</summary>
    public const int LinesMax = 500;

    /// <summary>Bytes of a batch: few, as an interrupted command leaves it undecided.</summary>
    public const int BytesMax = 256 * 1024;

    /// <summary>Room for headers that the node adds, such as the partition key.</summary>
    private const int HeadersOfNode = 8;

    private readonly ArrayBufferWriter<byte> _body = new();
    private readonly Utf8JsonWriter _json;
    private readonly KeyValuePair<string, string>[] _headers;
    private readonly int _headerBytes;
    private readonly int _linesMax;
    private int _bytes;

    /// <param name="headers">The headers of every line.</param>
    public LineBatch(IReadOnlyDictionary<string, string>? headers = null)
    {
        _json = new(_body, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
        _headers = [.. headers ?? Enumerable.Empty<KeyValuePair<string, string>>()];
        _headerBytes = _headers.Sum(pair => Encoding.UTF8.GetByteCount(pair.Key + pair.Value));
        var fields = 2 + 3 * (_headers.Length + HeadersOfNode);
        _linesMax = Math.Min(LinesMax, ProtocolLimits.PayloadFieldsMax / fields);
    }

    public int Count { get; private set; }

    public ReadOnlyMemory<byte> Body => _body.WrittenMemory;

    /// <summary>Splits messages by the limits of a batch. A large one is sent alone.</summary>
    public static IEnumerable<List<T>> Split<T>(IEnumerable<T> messages, Func<T, long> sizeOf)
    {
        List<T> batch = [];
        var bytes = 0L;
        foreach (var message in messages)
        {
            var size = sizeOf(message);
            if (batch.Count == LinesMax || (batch.Count > 0 && bytes + size > BytesMax))
            {
                yield return batch;
                (batch, bytes) = ([], 0);
            }

            batch.Add(message);
            bytes += size;
        }

        if (batch.Count > 0)
        {
            yield return batch;
        }
    }

    /// <summary>Adds a line; false when the batch is full. A large line is sent alone.</summary>
    public bool TryAdd(ReadOnlySpan<byte> line)
    {
        if (Count > 0 && (Count >= _linesMax || _bytes + _headerBytes + line.Length > BytesMax))
        {
            return false;
        }

        _json.Reset();
        _json.WriteStartObject();
        if (Utf8.IsValid(line))
        {
            _json.WriteString("data"u8, line);
        }
        else
        {
            _json.WriteBase64String("base64"u8, line);
        }

        if (_headers.Length > 0)
        {
            _json.WriteStartObject("headers"u8);
            Array.ForEach(_headers, header => _json.WriteString(header.Key, header.Value));
            _json.WriteEndObject();
        }

        _json.WriteEndObject();
        _json.Flush();
        _body.Write("\n"u8);
        _bytes += _headerBytes + line.Length;
        Count++;
        return true;
    }

    public void Clear()
    {
        _body.ResetWrittenCount();
        _bytes = 0;
        Count = 0;
    }

    public void Dispose() => _json.Dispose();
}
