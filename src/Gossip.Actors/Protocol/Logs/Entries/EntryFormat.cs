using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Proto = Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>
/// Encodes and decodes headers and payload lists. Only the author encodes an entry, once, so no
/// canonical form is needed.
/// </summary>
internal static class EntryFormat
{
    public static byte[] Encode(Header header)
    {
        var message = new Proto.Header
        {
            Network = ByteString.CopyFromUtf8(header.Network),
            Topic = ToBytes(header.Topic.Hash),
            Log = Encode(header.Log),
            Seq = (ulong)header.Seq,
            Prev = header.Seq == 1 ? ByteString.Empty : ToBytes(header.Prev.Hash),
            TimeMs = (ulong)header.Time,
            PayloadCount = (uint)header.PayloadCount,
            PayloadBytes = (uint)header.PayloadBytes,
            PayloadHash = ToBytes(header.PayloadHash),
            End = header.IsEnd,
            Policy = header.IsPolicy,
            Erases = header.Erases,
            KeyMarks = header.KeyMarks,
            FinalRevocations = header.HasFinalRevocations,
        };
        if (header.Statement is { } statement)
        {
            message.Successor = ByteString.CopyFrom(statement.Successor.Key);
            message.SuccessorSignature = ByteString.CopyFrom(statement.Signature.Span);
        }

        message.Clock.AddRange(header.Clock.Select(d => new Proto.ClockComponent
        {
            Log = Encode(d.Log),
            Seq = (ulong)d.Seq,
            IdPrefix = ToBytes(d.IdPrefix),
        }));
        return message.ToByteArray();
    }

    /// <summary>False for anything that is not a whole, well-formed header.</summary>
    public static bool TryDecodeHeader(
        ReadOnlyMemory<byte> bytes,
        [NotNullWhen(true)] out Header? header)
    {
        header = null;
        try
        {
            // A field takes a byte at least, so most headers need no count, nor its descriptors.
            if (bytes.Length > ProtocolLimits.HeaderBytesMax
                || (bytes.Length > ProtocolLimits.HeaderFieldsMax && !ProtobufFieldBudget.Fits(
                    bytes.Span, Proto.Header.Descriptor, ProtocolLimits.HeaderFieldsMax)))
            {
                return false;
            }

            header = HeaderDecoder.Read(bytes);
            return true;
        }
        catch (Exception e) when (e is FormatException or ArgumentException)
        {
            return false;
        }
    }

    public static byte[] EncodePayloads(IEnumerable<Payload> payloads) =>
        PayloadCodec.Encode(payloads.ToArray());

    /// <summary>The payloads are slices of these bytes, which must not change any more.</summary>
    /// <exception cref="FormatException">The bytes are no payload list.</exception>
    public static ImmutableArray<Payload> DecodePayloads(ReadOnlyMemory<byte> bytes) =>
        PayloadCodec.Decode(bytes, PayloadCodec.Count(bytes));

    internal static Proto.Log Encode(LogId log) => new()
    {
        Author = ByteString.CopyFrom(log.Author.Key),
        Incarnation = log.Incarnation,
        AdmissionSeq = (ulong)log.Invitation.Seq,
        AdmissionId = log.Invitation == InvitationId.None
            ? ByteString.Empty
            : ToBytes(log.Invitation.Id.Hash),
    };

    internal static long DecodeSeq(ulong seq) => seq is >= 1 and <= Dot.SeqMax
        ? (long)seq
        : throw new FormatException($"A sequence number must be from 1 to 2^53, not {seq}.");

    internal static ByteString ToBytes(Hash hash) =>
        UnsafeByteOperations.UnsafeWrap(hash.ToArray());

    internal static ByteString ToBytes(UInt128 prefix)
    {
        var bytes = new byte[16];
        System.Buffers.Binary.BinaryPrimitives.WriteUInt128BigEndian(bytes, prefix);
        return UnsafeByteOperations.UnsafeWrap(bytes);
    }
}
