using System.ComponentModel;
using Google.Protobuf;
using Gossip.Actors.Wire;
using Proto = Gossip.Actors.Wire.Proto;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Signed statement that erases the payloads of one entry. Its short form replaces the payloads:
/// the header, its signature, its id and the chain stay as they were, and every node can verify the
/// erasure from the entry alone.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Erasure(Dot Dot, EntryId Entry, Did By, ReadOnlyMemory<byte> Signature)
{
    /// <summary>First byte of the short form; a payload list begins with at least 1.</summary>
    private const byte Mark = 0;

    internal const int FormBytes = 1 + Did.KeyBytes + SignedHeader.SignatureBytes;

    /// <summary>Most protobuf fields of one encoded statement.</summary>
    private const int FieldsMax = 64;

    private static readonly MessageParser<Proto.Erasures> Parser =
        Proto.Erasures.Parser.WithDiscardUnknownFields(true);

    /// <summary>The hash to sign.</summary>
    internal static EntryId StatementOf(EntryId entry) =>
        new(Hash.Of("gossip/erasure/1", entry.Hash.ToArray()));

    internal static Erasure Sign(Dot dot, EntryId entry, LocalAuthor author) =>
        new(dot, entry, author.Did, author.Signer.Sign(StatementOf(entry)));

    /// <summary>
    /// Whether the first sorts before the other: of two permitted erasures, every node keeps the
    /// lower one's form.
    /// </summary>
    internal static bool IsLower(Erasure one, Erasure other) =>
        one.By.CompareTo(other.By) is var order && order != 0
            ? order < 0
            : one.Signature.Span.SequenceCompareTo(other.Signature.Span) < 0;

    internal static bool IsForm(ReadOnlySpan<byte> payloadList) =>
        payloadList.Length == FormBytes && payloadList[0] == Mark;

    /// <summary>Reads the erasure in an entry; null for an entry that has its payloads.</summary>
    internal static Erasure? Of(Entry entry) => Of(entry.Dot, entry.Id, entry.PayloadList);

    /// <summary>Reads a short form; null for any other bytes.</summary>
    internal static Erasure? Of(Dot dot, EntryId entry, ReadOnlyMemory<byte> form) =>
        IsForm(form.Span) && Did.TryFromKey(form.Span[1..(1 + Did.KeyBytes)], out var by)
            ? new(dot, entry, by, form[(1 + Did.KeyBytes)..])
            : null;

    /// <summary>The short form, which replaces the payloads.</summary>
    internal byte[] ToForm() => [Mark, .. By.Key, .. Signature.Span];

    /// <summary>The data of the payload that carries the statement.</summary>
    internal byte[] Encode() => new Proto.Erasures
    {
        Erasures_ =
        {
            new Proto.Erasure
            {
                Log = EntryFormat.Encode(Dot.Log),
                Seq = (ulong)Dot.Seq,
                Id = EntryFormat.ToBytes(Entry.Hash),
                By = ByteString.CopyFrom(By.Key),
                Signature = ByteString.CopyFrom(Signature.Span),
            },
        },
    }.ToByteArray();

    /// <summary>The erasures that an entry carries; none when it cannot be read.</summary>
    internal static IReadOnlyList<Erasure> In(Entry carrier)
    {
        try
        {
            return carrier.Header.Erases
                && EntryFormat.DecodePayloads(carrier.PayloadList) is [var payload]
                && ProtobufFieldBudget.Fits(payload.Data.Span, Proto.Erasures.Descriptor, FieldsMax)
                    ? [.. Parser.ParseFrom(payload.Data.Span).Erasures_.Select(Decode)]
                    : [];
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or FormatException
            or ArgumentException)
        {
            return [];
        }
    }

    private static Erasure Decode(Proto.Erasure message) =>
        message is { Log: not null, Signature.Length: SignedHeader.SignatureBytes }
            ? new(
                new(RowDecoder.Log(message.Log.ToByteArray()), EntryFormat.DecodeSeq(message.Seq)),
                new(Hash.Read(message.Id.Span)),
                Did.FromKey(message.By.Span),
                message.Signature.ToByteArray())
            : throw new FormatException("An erasure must have a signature.");

    public bool Equals(Erasure? other) => other is not null
        && (Dot, Entry) == (other.Dot, other.Entry)
        && By.Equals(other.By)
        && Signature.Span.SequenceEqual(other.Signature.Span);

    public override int GetHashCode() => HashCode.Combine(Entry, By);
}
