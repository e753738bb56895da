using System.Collections.Immutable;
using System.Text;
using Google.Protobuf;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>
/// Decodes entry headers. Written by hand, since a generated parser would first make objects of
/// every field: here a clock costs only what is kept of it.
/// </summary>
internal static class HeaderDecoder
{
    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    /// <exception cref="FormatException">Not a whole, well-formed header.</exception>
    public static Header Read(ReadOnlyMemory<byte> bytes)
    {
        var (seq, time, count, size) = (0UL, 0UL, 0UL, 0UL);
        var (isEnd, isPolicy, erases, isFinal) = (false, false, false, false);
        ReadOnlyMemory<byte> network = default, topic = default, prev = default, hash = default;
        ReadOnlyMemory<byte> successor = default, signature = default;
        var keyMarks = ByteString.Empty;
        LogId? log = null;
        var reader = new ProtobufReader(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.Header.NetworkFieldNumber:
                    network = reader.Bytes;
                    break;
                case Proto.Header.TopicFieldNumber:
                    topic = reader.Bytes;
                    break;
                case Proto.Header.LogFieldNumber:
                    log = RowDecoder.Log(reader.Bytes);
                    break;
                case Proto.Header.SeqFieldNumber:
                    seq = reader.Varint;
                    break;
                case Proto.Header.PrevFieldNumber:
                    prev = reader.Bytes;
                    break;
                case Proto.Header.TimeMsFieldNumber:
                    time = reader.Varint;
                    break;
                case Proto.Header.PayloadCountFieldNumber:
                    count = reader.Varint;
                    break;
                case Proto.Header.PayloadBytesFieldNumber:
                    size = reader.Varint;
                    break;
                case Proto.Header.PayloadHashFieldNumber:
                    hash = reader.Bytes;
                    break;
                case Proto.Header.EndFieldNumber:
                    isEnd = reader.Varint != 0;
                    break;
                case Proto.Header.PolicyFieldNumber:
                    isPolicy = reader.Varint != 0;
                    break;
                case Proto.Header.SuccessorFieldNumber:
                    successor = reader.Bytes;
                    break;
                case Proto.Header.SuccessorSignatureFieldNumber:
                    signature = reader.Bytes;
                    break;
                case Proto.Header.ErasesFieldNumber:
                    erases = reader.Varint != 0;
                    break;
                case Proto.Header.KeyMarksFieldNumber when reader.IsBytes:
                    // A copy, because a header may be kept longer than the frame it came in.
                    keyMarks = ByteString.CopyFrom(reader.Bytes.Span);
                    break;
                case Proto.Header.FinalRevocationsFieldNumber:
                    isFinal = reader.Varint != 0;
                    break;
            }
        }

        return new Header
        {
            Network = Name(network),
            Topic = new(Hash.Read(topic.Span)),
            Log = log ?? throw new FormatException("A header names no log."),
            Seq = EntryFormat.DecodeSeq(seq),
            Prev = Prev(prev, seq),
            Clock = Clock(bytes),
            Time = (long)AtMost(ProtocolLimits.TimeMax, time, "A time"),
            PayloadCount =
                (int)AtMost(ProtocolLimits.PayloadsPerEntryMax, count, "A payload count"),
            PayloadBytes = (int)AtMost(ProtocolLimits.EntryBytesMax, size, "A payload size"),
            PayloadHash = Hash.Read(hash.Span),
            IsEnd = isEnd,
            IsPolicy = isPolicy,
            Statement = Rotation(successor, signature),
            Erases = erases,
            KeyMarks = keyMarks,
            HasFinalRevocations = isFinal,
        };
    }

    public static ImmutableArray<CausalDependency> Clock(ReadOnlyMemory<byte> header)
    {
        var reader = new ProtobufReader(header);
        var count = reader.Count(Proto.Header.ClockFieldNumber);
        if (count is 0 or > ProtocolLimits.ClockComponentsMax)
        {
            return count == 0
                ? []
                : throw new FormatException($"A clock has too many components ({count}).");
        }

        var clock = ImmutableArray.CreateBuilder<CausalDependency>(count);
        while (reader.Next())
        {
            if (reader.Field == Proto.Header.ClockFieldNumber)
            {
                clock.Add(Component(reader.Bytes));
            }
        }

        return clock.MoveToImmutable();
    }

    private static CausalDependency Component(ReadOnlyMemory<byte> body)
    {
        var (log, seq) = (default(LogId), 0UL);
        ReadOnlyMemory<byte> idPrefix = default;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.ClockComponent.LogFieldNumber:
                    log = RowDecoder.Log(reader.Bytes);
                    break;
                case Proto.ClockComponent.SeqFieldNumber:
                    seq = reader.Varint;
                    break;
                case Proto.ClockComponent.IdPrefixFieldNumber:
                    idPrefix = reader.Bytes;
                    break;
            }
        }

        return new(
            log ?? throw new FormatException("A clock component names no log."),
            EntryFormat.DecodeSeq(seq),
            RowDecoder.Prefix(idPrefix));
    }

    /// <summary>Reads a key rotation: both fields or neither.</summary>
    private static KeyRotationStatement? Rotation(
        ReadOnlyMemory<byte> successor, ReadOnlyMemory<byte> signature) =>
        successor.IsEmpty && signature.IsEmpty ? null
        : signature.Length == SignedHeader.SignatureBytes
            ? new(Did.FromKey(successor.Span), signature.ToArray())
        : throw new FormatException("A successor must have a signature.");

    private static string Name(ReadOnlyMemory<byte> network) =>
        network.Length is >= 1 and <= ProtocolLimits.NetworkBytesMax
            ? StrictUtf8.GetString(network.Span)
            : throw new FormatException(
                $"A network name has an invalid length of {network.Length} bytes.");

    /// <summary>Reads the previous entry's id, which only the first entry of a log lacks.</summary>
    private static EntryId Prev(ReadOnlyMemory<byte> prev, ulong seq) =>
        prev.IsEmpty != (seq == 1) ? throw new FormatException(
            "Every entry except the first of a log must name its previous entry.")
        : prev.IsEmpty ? EntryId.None
        : new(Hash.Read(prev.Span));

    private static ulong AtMost(long max, ulong value, string what) => value <= (ulong)max
        ? value
        : throw new FormatException($"{what} must be at most {max}, not {value}.");
}
