using System.Collections.Immutable;
using System.ComponentModel;
using Google.Protobuf;
using Proto = Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Signed statement that erases the payloads of one entry. Its short form replaces the payloads:
/// the header, its signature, its id and the chain stay as they were, and every node can verify the
/// erasure from the entry alone. If it erases only some messages, <paramref name="Signature"/> has
/// more than 64 bytes, and holds the statements of the author.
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

    /// <summary>Whether it erases only some messages of the entry.</summary>
    internal bool IsPartial => Signature.Length > SignedHeader.SignatureBytes;

    /// <summary>The statements of a partial erasure; decoded at each call.</summary>
    internal ImmutableArray<ErasedPart> Parts =>
        IsPartial ? ErasedPart.Decode(Signature.Span).Parts : [];

    /// <summary>The messages that a partial erasure erases.</summary>
    internal ImmutableSortedSet<int> Indexes => [.. Parts.SelectMany(part => part.Indexes)];

    /// <summary>Stands for what is erased, whoever has signed it and in how many steps.</summary>
    internal UInt128 Extent => IsPartial
        ? Hash.Of(
            "gossip/erased-extent/1", [.. Entry.Hash.ToArray(), .. ErasedPart.MaskOf(Indexes)])
            .Prefix
        : Entry.Hash.Prefix;

    internal int FormLength => 1 + Did.KeyBytes + Signature.Length;

    /// <summary>The hash to sign.</summary>
    internal static EntryId StatementOf(EntryId entry) =>
        new(Hash.Of("gossip/erasure/1", entry.Hash.ToArray()));

    internal static Erasure Sign(Dot dot, EntryId entry, LocalAuthor author) =>
        Sign(dot, entry, part: null, author.Did, author.Signer);

    /// <summary>Signs the erasure of a part of an entry, or without a part, of all of it.</summary>
    internal static Erasure Sign(Dot dot, EntryId entry, ErasedPart? part, Did by, ISigner key) =>
        new(dot, entry, by, part is null
            ? key.Sign(StatementOf(entry))
            : ErasedPart.Encode(
                [part with { By = by, Signature = key.Sign(part.StatementOf(entry)) }]));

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

    internal static bool BeginsWithParts(ReadOnlySpan<byte> payloadList) =>
        payloadList.Length > FormBytes && payloadList[0] == Mark;

    /// <summary>Reads the erasure in an entry; null if it has all its payloads.</summary>
    internal static Erasure? Of(Entry entry) => Of(entry.Dot, entry.Id, entry.PayloadList);

    /// <summary>Reads the short form at the start of some bytes; null if there is none.</summary>
    internal static Erasure? Of(Dot dot, EntryId entry, ReadOnlyMemory<byte> form)
    {
        const int Start = 1 + Did.KeyBytes;
        if (!(IsForm(form.Span) || BeginsWithParts(form.Span))
            || !Did.TryFromKey(form.Span[1..Start], out var by))
        {
            return null;
        }

        return IsForm(form.Span) ? new(dot, entry, by, form[Start..])
            : ErasedPart.Decode(form.Span[Start..]) is ([var first, ..], var bytes)
                && by.Equals(first.By) ? new(dot, entry, by, form.Slice(Start, bytes).ToArray())
            : null;
    }

    internal bool Covers(int index) => !IsPartial || Indexes.Contains(index);

    /// <summary>Whether an entry with this header has what it erases.</summary>
    internal bool Fits(Header header) =>
        EntryValidator.IsErasable(header) && Indexes.Max < header.PayloadCount;

    /// <summary>Adds another partial erasure of the same entry to this partial one.</summary>
    internal Erasure With(Erasure other)
    {
        var parts = ErasedPart.Merge(Parts, other.Parts);
        return this with { By = parts[0].By!, Signature = ErasedPart.Encode(parts) };
    }

    /// <summary>Returns what is left of its entry.</summary>
    internal Entry ApplyTo(Entry entry) => !IsPartial ? entry with { PayloadList = ToForm() }
        : entry.IsErased ? entry
        : PartlyErased.Erase(entry, this);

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
        message is { Log: not null, By.Length: Did.KeyBytes } && Of(
            new(RowDecoder.Log(message.Log.ToByteArray()), EntryFormat.DecodeSeq(message.Seq)),
            new(Hash.Read(message.Id.Span)),
            (byte[])[Mark, .. message.By.Span, .. message.Signature.Span]) is { } erasure
            ? erasure
            : throw new FormatException("An erasure must have a signature.");

    public bool Equals(Erasure? other) => other is not null
        && (Dot, Entry) == (other.Dot, other.Entry)
        && By.Equals(other.By)
        && Signature.Span.SequenceEqual(other.Signature.Span);

    public override int GetHashCode() => HashCode.Combine(Entry, By);
}
