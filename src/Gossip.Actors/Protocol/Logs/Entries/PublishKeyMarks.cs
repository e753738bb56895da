using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using Google.Protobuf;

namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>
/// Records in the signed header which payloads of an entry were published under which key, so that
/// a node learns its keys again when its entries come back after a restore. A mark has a hash of
/// the key, the index of the first payload, their number, and a byte of flags.
/// </summary>
internal static class PublishKeyMarks
{
    /// <summary>
    /// Keyed publishes in one entry. Their 2,688 bytes fit into the 4 KiB that the largest clock
    /// leaves of <see cref="ProtocolLimits.HeaderBytesMax"/>.
    /// </summary>
    public const int PerEntryMax = 128;

    private const int FirstAt = 16;
    private const int CountAt = FirstAt + sizeof(ushort);
    private const int FlagsAt = CountAt + sizeof(ushort);
    private const int MarkBytes = FlagsAt + 1;

    /// <summary>The flag of a key that may be repeated with any content.</summary>
    private const byte AnyContent = 1;

    /// <summary>
    /// Returns the hash that stands for a key. Keys are often order numbers or e-mail addresses,
    /// and a header outlasts an erasure, so the hash includes the author's secret: no reader can
    /// test a guess. Half of the hash is withheld, which rules out a length extension.
    /// </summary>
    public static UInt128 HashOf(Hash secret, TopicId topic, PublishKey key) => Hash.Of(
        "gossip/publish-key/1",
        [.. secret.ToArray(), .. topic.Hash.ToArray(), .. Encoding.UTF8.GetBytes(key.Value)])
        .Prefix;

    /// <summary>
    /// Returns the hash by which a retry is recognized. It ignores the order of headers, and the
    /// trace context and the times that the node adds, which differ for each attempt.
    /// </summary>
    public static Hash ContentOf(ReadOnlySpan<Payload> payloads)
    {
        var compared = payloads.ToArray();
        for (var i = 0; i < compared.Length; i++)
        {
            if (!compared[i].Headers.IsEmpty)
            {
                compared[i] = compared[i] with { Headers = ComparedHeadersOf(compared[i]) };
            }
        }

        return Hash.Of("gossip/publish-content/1", PayloadCodec.Encode(compared));
    }

    /// <summary>Headers with the same name keep their order, which a plain sort would not ensure.
    /// </summary>
    private static ImmutableArray<KeyValuePair<string, string>> ComparedHeadersOf(Payload payload)
    {
        var headers = payload.Headers;
        var order = new int[headers.Length].AsSpan();
        var count = 0;
        for (var i = 0; i < headers.Length; i++)
        {
            if (headers[i].Key is not (Payload.TraceParent or Payload.TraceState
                or Payload.DueHeader or MessageExpiry.Header or LatestHeaders.Version
                or Payload.OriginalHeader or Payload.DelayKeyHeader))
            {
                order[count++] = i;
            }
        }

        order[..count].Sort((a, b) =>
            string.CompareOrdinal(headers[a].Key, headers[b].Key) is not 0 and var by ? by : a - b);
        var sorted = ImmutableArray.CreateBuilder<KeyValuePair<string, string>>(count);
        foreach (var index in order[..count])
        {
            sorted.Add(headers[index]);
        }

        return sorted.MoveToImmutable();
    }

    /// <summary>Encodes the marks of the publishes that share an entry.</summary>
    public static ByteString Encode(ImmutableArray<Signal.Publish> publishes)
    {
        var keyed = publishes.Count(publish => publish.Key is not null);
        if (keyed == 0)
        {
            return ByteString.Empty;
        }

        var marks = new byte[keyed * MarkBytes];
        var mark = marks.AsSpan();
        var first = 0;
        foreach (var publish in publishes)
        {
            if (publish.Key is not null)
            {
                BinaryPrimitives.WriteUInt128BigEndian(mark, publish.KeyHash);
                BinaryPrimitives.WriteUInt16BigEndian(mark[FirstAt..], (ushort)first);
                BinaryPrimitives.WriteUInt16BigEndian(
                    mark[CountAt..], (ushort)publish.Payloads.Length);
                mark[FlagsAt] = publish.AllowsAnyContent ? AnyContent : default;
                mark = mark[MarkBytes..];
            }

            first += publish.Payloads.Length;
        }

        return UnsafeByteOperations.UnsafeWrap(marks);
    }

    /// <summary>
    /// Reads the keys of an entry. A mark that does not fit the entry is ignored and never makes
    /// the entry invalid, because nodes that do not know marks accept it.
    /// </summary>
    public static IEnumerable<RecoveredPublishKey> KeysIn(Entry entry)
    {
        var marks = entry.Header.KeyMarks.Memory;
        var payloads = marks.IsEmpty || entry.IsPartlyErased ? [] : entry.Payloads;
        for (; marks.Length >= MarkBytes; marks = marks[MarkBytes..])
        {
            int first = BinaryPrimitives.ReadUInt16BigEndian(marks.Span[FirstAt..]);
            int count = BinaryPrimitives.ReadUInt16BigEndian(marks.Span[CountAt..]);
            if (count > 0 && first + count <= entry.Header.PayloadCount)
            {
                var isCompared = (marks.Span[FlagsAt] & AnyContent) == 0 && !payloads.IsEmpty;
                yield return new(
                    BinaryPrimitives.ReadUInt128BigEndian(marks.Span),
                    new(entry.Id, entry.Dot, first, count, Position: 0)
                    {
                        Content = isCompared ? ContentOf(payloads.AsSpan(first, count)) : null,
                    });
            }
        }
    }
}

/// <summary>A key that was read from an entry of this node that a peer sent back.</summary>
/// <param name="KeyHash">See <see cref="PublishKeyMarks.HashOf"/>.</param>
/// <param name="Publish">The publish, without its position: the entry may not have one yet.</param>
internal sealed record RecoveredPublishKey(UInt128 KeyHash, StoredPublish Publish);
