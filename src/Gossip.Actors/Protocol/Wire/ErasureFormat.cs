using System.Collections.Immutable;
using Google.Protobuf;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>Encodes and decodes the messages with which nodes repair their erasures.</summary>
internal static class ErasureFormat
{
    /// <summary>A range has four fields. The rest is for those of later versions.</summary>
    private const int RequestFieldsMax = 6 * WireLimits.ErasedRangesMax;

    public static Proto.ErasureRequest Encode(
        GossipMessage.ErasureRequest request, ByteString topic) => new()
        {
            Topic = topic,
            Request = (ulong)request.Request,
            Log = request.Log is { } log ? EntryFormat.Encode(log) : null,
            First = (ulong)request.First,
            Ranges =
            {
                request.Ranges.Select(range => Encode(range.Fingerprint, null, range.Last)),
            },
        };

    public static Proto.ErasureResponse Encode(
        GossipMessage.ErasureResponse response, ByteString topic) => new()
        {
            Topic = topic,
            Request = (ulong)response.Request,
            Logs = { response.Logs.Select(log => Encode(log.Fingerprint, log.Log, 0)) },
            Tombstones = { response.Tombstones.Select(MessageEncoder.Of) },
            Next = (ulong)response.Next,
        };

    public static GossipMessage.ErasureRequest Request(TopicId topic, ReadOnlyMemory<byte> body)
    {
        var request = ProtobufFieldBudget.Parse<Proto.ErasureRequest>(body, RequestFieldsMax);
        var log = request.Log is null ? null : RowDecoder.Log(request.Log);
        var first = SlotOrZero(request.First);
        var ranges = Builder<ErasedRange>(request.Ranges.Count, WireLimits.ErasedRangesMax);
        ranges.AddRange(request.Ranges.Select(range => new ErasedRange(
            SlotOrZero(range.Last),
            new(SlotOrZero(range.Count), RowDecoder.Prefix(range.Sum.Memory)))));
        var isSound = ranges.Count == 0
            || (log is not null && first > 0 && first <= ranges[0].Last
                && ranges.Zip(ranges.Skip(1)).All(pair => pair.First.Last < pair.Second.Last));
        return isSound
            ? new(topic, checked((long)request.Request), log, first, ranges.DrainToImmutable())
            : throw new FormatException("Ranges of erasures need a log and ascending slots.");
    }

    public static GossipMessage.ErasureResponse Response(
        TopicId topic, ReadOnlyMemory<byte> body, RelayedItemDecoder items)
    {
        var (request, next) = (0L, 0L);
        var reader = new ProtobufReader(body);
        var logs = Builder<ErasedLog>(
            reader.Count(Proto.ErasureResponse.LogsFieldNumber), WireLimits.ErasedLogsMax);
        var tombstones = Builder<Entry>(
            reader.Count(Proto.ErasureResponse.TombstonesFieldNumber), WireLimits.TombstonesMax);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.ErasureResponse.RequestFieldNumber:
                    request = checked((long)reader.Varint);
                    break;
                case Proto.ErasureResponse.LogsFieldNumber:
                    logs.Add(Erased(reader.Bytes));
                    break;
                case Proto.ErasureResponse.TombstonesFieldNumber:
                    items.TakeEntry(reader.Bytes, tombstones);
                    break;
                case Proto.ErasureResponse.NextFieldNumber:
                    next = SlotOrZero(reader.Varint);
                    break;
            }
        }

        return new(topic, request, logs.DrainToImmutable(), tombstones.DrainToImmutable(), next);
    }

    private static Proto.ErasedEntries Encode(ErasureFingerprint erased, LogId? log, long last) =>
        new()
        {
            Log = log is null ? null : EntryFormat.Encode(log),
            Last = (ulong)last,
            Count = (ulong)erased.Count,
            Sum = EntryFormat.ToBytes(erased.Sum),
        };

    private static ErasedLog Erased(ReadOnlyMemory<byte> body)
    {
        var (log, count, sum) = (default(LogId), 0L, default(UInt128?));
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.ErasedEntries.LogFieldNumber:
                    log = RowDecoder.Log(reader.Bytes);
                    break;
                case Proto.ErasedEntries.CountFieldNumber:
                    count = SlotOrZero(reader.Varint);
                    break;
                case Proto.ErasedEntries.SumFieldNumber:
                    sum = RowDecoder.Prefix(reader.Bytes);
                    break;
            }
        }

        return new(
            log ?? throw new FormatException("A list of erased logs names no log."),
            new(count, sum ?? throw new FormatException("A fingerprint of erasures needs a sum.")));
    }

    private static long SlotOrZero(ulong number) => number == 0 ? 0 : EntryFormat.DecodeSeq(number);

    private static ImmutableArray<T>.Builder Builder<T>(int count, int max) => count <= max
        ? ImmutableArray.CreateBuilder<T>(count)
        : throw new FormatException(
            $"A message about erasures has {count} items; at most {max} are accepted.");
}
