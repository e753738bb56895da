using System.Buffers;
using System.Text;
using Gossip.Actors.Protocol;
using Google.Protobuf;

namespace Gossip.Actors.Wire;

/// <summary>Encodes and decodes questions about an entry, and the reports on it.</summary>
internal static class EntryTraceFormat
{
    /// <summary>Length of the name of a refusal or an error.</summary>
    private const int CodeBytesMax = 64;

    private static readonly SearchValues<byte> CodeBytes =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyz-"u8);

    public static Proto.EntryQuery Encode(GossipMessage.EntryQuery query, ByteString topic) => new()
    {
        Topic = topic,
        Request = (ulong)query.Request,
        Id = Bytes(query.Id),
        Log = Log(query.Dot),
        Seq = (ulong)(query.Dot?.Seq ?? 0),
        Node = Bytes(query.Node),
    };

    public static Proto.EntryReport Encode(GossipMessage.EntryReport report, ByteString topic)
    {
        var trace = report.Trace;
        return new()
        {
            Topic = topic,
            Request = (ulong)report.Request,
            State = (uint)trace.State,
            Id = Bytes(trace.Id),
            Log = Log(trace.Dot),
            Seq = (ulong)(trace.Dot?.Seq ?? 0),
            Position = (ulong)trace.Position,
            ArrivedMs = (ulong)trace.ArrivedAt,
            Arrival = (uint)trace.Arrival,
            From = Bytes(trace.From),
            WaitsForLog = Log(trace.WaitsFor),
            WaitsForSeq = (ulong)(trace.WaitsFor?.Seq ?? 0),
            Row = trace.Log is { } log ? MessageEncoder.Of(log) : null,
            Offered = (ulong)trace.Offered,
            RequestedFrom = Bytes(trace.RequestedFrom),
            Refusal = ByteString.CopyFromUtf8(trace.Refusal?.Code ?? ""),
            RefusedFrom = Bytes(trace.Refusal?.From),
            RefusedMs = (ulong)(trace.Refusal?.At ?? 0),
            Fault = ByteString.CopyFromUtf8(trace.Fault ?? ""),
        };
    }

    public static GossipMessage.EntryQuery Query(TopicId topic, ReadOnlyMemory<byte> body)
    {
        var (request, seq) = (0L, 0L);
        var (id, log, node) = (default(EntryId?), default(LogId), default(Did));
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.EntryQuery.RequestFieldNumber:
                    request = Number(reader.Varint);
                    break;
                case Proto.EntryQuery.IdFieldNumber:
                    id = new(Hash.Read(reader.Bytes.Span));
                    break;
                case Proto.EntryQuery.LogFieldNumber:
                    log = RowDecoder.Log(reader.Bytes);
                    break;
                case Proto.EntryQuery.SeqFieldNumber:
                    seq = EntryFormat.DecodeSeq(reader.Varint);
                    break;
                case Proto.EntryQuery.NodeFieldNumber:
                    node = Did.FromKey(reader.Bytes.Span);
                    break;
            }
        }

        return new(topic, request, id, Dot(log, seq), node);
    }

    public static GossipMessage.EntryReport Report(TopicId topic, ReadOnlyMemory<byte> body)
    {
        var (request, seq, waitsForSeq, refusedAt) = (0L, 0L, 0L, 0L);
        var (log, waitsForLog) = (default(LogId), default(LogId));
        var (refusal, refusedFrom) = ("", default(Did));
        var trace = new EntryTrace(EntryState.Unknown);
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.EntryReport.RequestFieldNumber:
                    request = Number(reader.Varint);
                    break;
                case Proto.EntryReport.LogFieldNumber:
                    log = RowDecoder.Log(reader.Bytes);
                    break;
                case Proto.EntryReport.SeqFieldNumber:
                    seq = EntryFormat.DecodeSeq(reader.Varint);
                    break;
                case Proto.EntryReport.WaitsForLogFieldNumber:
                    waitsForLog = RowDecoder.Log(reader.Bytes);
                    break;
                case Proto.EntryReport.WaitsForSeqFieldNumber:
                    waitsForSeq = EntryFormat.DecodeSeq(reader.Varint);
                    break;
                case Proto.EntryReport.RefusalFieldNumber:
                    refusal = Code(reader.Bytes);
                    break;
                case Proto.EntryReport.RefusedFromFieldNumber:
                    refusedFrom = Did.FromKey(reader.Bytes.Span);
                    break;
                case Proto.EntryReport.RefusedMsFieldNumber:
                    refusedAt = Number(reader.Varint);
                    break;
                default:
                    trace = Take(trace, reader);
                    break;
            }
        }

        return new(topic, request, trace with
        {
            Dot = Dot(log, seq),
            WaitsFor = Dot(waitsForLog, waitsForSeq),
            Refusal = refusal.Length > 0 ? new(refusal, refusedFrom, refusedAt) : null,
        });
    }

    /// <summary>Reads a field that is a property of the report by itself.</summary>
    private static EntryTrace Take(EntryTrace trace, ProtobufReader field) => field.Field switch
    {
        Proto.EntryReport.StateFieldNumber => trace with
        {
            State = Known((EntryState)(int)Math.Min(field.Varint, int.MaxValue)),
        },
        Proto.EntryReport.IdFieldNumber => trace with { Id = new(Hash.Read(field.Bytes.Span)) },
        Proto.EntryReport.PositionFieldNumber => trace with { Position = Number(field.Varint) },
        Proto.EntryReport.ArrivedMsFieldNumber => trace with { ArrivedAt = Number(field.Varint) },
        Proto.EntryReport.ArrivalFieldNumber => trace with
        {
            Arrival = Known((EntryArrival)(int)Math.Min(field.Varint, int.MaxValue)),
        },
        Proto.EntryReport.FromFieldNumber => trace with { From = Did.FromKey(field.Bytes.Span) },
        Proto.EntryReport.RowFieldNumber => trace with { Log = RowDecoder.Row(field.Bytes) },
        Proto.EntryReport.OfferedFieldNumber => trace with { Offered = Number(field.Varint) },
        Proto.EntryReport.RequestedFromFieldNumber => trace with
        {
            RequestedFrom = Did.FromKey(field.Bytes.Span),
        },
        Proto.EntryReport.FaultFieldNumber => trace with { Fault = Code(field.Bytes) },
        _ => trace,
    };

    /// <summary>Takes what a later version says, and this one does not know, as unknown.</summary>
    private static T Known<T>(T value) where T : struct, Enum =>
        Enum.IsDefined(value) ? value : default;

    private static long Number(ulong value) => value <= Protocol.Dot.SeqMax
        ? (long)value
        : throw new FormatException($"A number must be at most 2^53, not {value}.");

    /// <summary>Reads the name of a code; it is shown to people.</summary>
    private static string Code(ReadOnlyMemory<byte> bytes) =>
        bytes.Length <= CodeBytesMax
        && !bytes.Span.ContainsAnyExcept(CodeBytes)
            ? Encoding.ASCII.GetString(bytes.Span)
            : throw new FormatException("A code must consist of lower-case letters and hyphens.");

    private static Dot? Dot(LogId? log, long seq) =>
        log is not null && seq > 0 ? new(log, seq) : null;

    private static Proto.Log? Log(Dot? dot) => dot is { } of ? EntryFormat.Encode(of.Log) : null;

    private static ByteString Bytes(EntryId? id) =>
        id is { } of ? EntryFormat.ToBytes(of.Hash) : ByteString.Empty;

    private static ByteString Bytes(Did? did) =>
        did is null ? ByteString.Empty : ByteString.CopyFrom(did.Key);
}
