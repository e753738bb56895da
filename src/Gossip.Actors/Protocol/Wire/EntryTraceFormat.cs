using System.Buffers;
using System.Text;
using Google.Protobuf;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>Encodes and decodes questions about an entry, and the reports on it.</summary>
internal static class EntryTraceFormat
{
    /// <summary>Length of the name of a refusal or an error.</summary>
    private const int CodeBytesMax = 64;

    /// <summary>A report has 26 fields beside its row. The rest is for later versions.</summary>
    private const int FieldsMax = 64;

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

    /// <exception cref="FormatException">It is malformed.</exception>
    public static GossipMessage.EntryQuery Query(TopicId topic, ReadOnlyMemory<byte> body)
    {
        var query = ProtobufFieldBudget.Parse<Proto.EntryQuery>(body, FieldsMax);
        return new(
            topic, Number(query.Request), Id(query.Id), Dot(query.Log, query.Seq), Key(query.Node));
    }

    /// <exception cref="FormatException">It is malformed.</exception>
    public static GossipMessage.EntryReport Report(TopicId topic, ReadOnlyMemory<byte> body)
    {
        var (row, rest) = TakeRow(body);
        var report = ProtobufFieldBudget.Parse<Proto.EntryReport>(rest, FieldsMax);
        var (refusedFrom, refusedAt) = (Key(report.RefusedFrom), Number(report.RefusedMs));
        return new(topic, Number(report.Request), new(Known((EntryState)report.State))
        {
            Id = Id(report.Id),
            Dot = Dot(report.Log, report.Seq),
            Position = Number(report.Position),
            ArrivedAt = Number(report.ArrivedMs),
            Arrival = Known((EntryArrival)report.Arrival),
            From = Key(report.From),
            WaitsFor = Dot(report.WaitsForLog, report.WaitsForSeq),
            Log = row,
            Offered = Number(report.Offered),
            RequestedFrom = Key(report.RequestedFrom),
            Refusal = Code(report.Refusal) is { } code ? new(code, refusedFrom, refusedAt) : null,
            Fault = Code(report.Fault),
        });
    }

    /// <summary>A row can have thousands of ranges, and the parser would allocate each.</summary>
    private static (LogDigest? Row, ReadOnlyMemory<byte> Others) TakeRow(ReadOnlyMemory<byte> body)
    {
        var reader = new ProtobufReader(body);
        for (var start = 0; reader.Next(); start = reader.End)
        {
            if (reader.Field == Proto.EntryReport.RowFieldNumber)
            {
                byte[] rest = [.. body.Span[..start], .. body.Span[reader.End..]];
                return (RowDecoder.Row(reader.Bytes), rest);
            }
        }

        return (null, body);
    }

    /// <summary>Takes what a later version says, and this one does not know, as unknown.</summary>
    private static T Known<T>(T value) where T : struct, Enum =>
        Enum.IsDefined(value) ? value : default;

    private static long Number(ulong value) => value <= Protocol.Dot.SeqMax
        ? (long)value
        : throw new FormatException($"A number must be at most 2^53, not {value}.");

    /// <summary>Reads the name of a code; it is shown to people.</summary>
    private static string? Code(ByteString bytes) => bytes.IsEmpty ? null
        : bytes.Length <= CodeBytesMax && !bytes.Span.ContainsAnyExcept(CodeBytes)
            ? Encoding.ASCII.GetString(bytes.Span)
            : throw new FormatException("A code must consist of lower-case letters and hyphens.");

    private static Dot? Dot(Proto.Log? log, ulong seq) =>
        (log is null ? null : RowDecoder.Log(log), Number(seq)) is ({ } id, > 0 and var slot)
            ? new(id, slot)
            : null;

    private static EntryId? Id(ByteString id) => id.IsEmpty ? null : new(Hash.Read(id.Span));

    private static Did? Key(ByteString key) => key.IsEmpty ? null : Did.FromKey(key.Span);

    private static Proto.Log? Log(Dot? dot) => dot is { } of ? EntryFormat.Encode(of.Log) : null;

    private static ByteString Bytes(EntryId? id) =>
        id is { } of ? EntryFormat.ToBytes(of.Hash) : ByteString.Empty;

    private static ByteString Bytes(Did? did) =>
        did is null ? ByteString.Empty : ByteString.CopyFrom(did.Key);
}
