using System.Diagnostics.CodeAnalysis;
using System.Text;
using Google.Protobuf;
using Gossip.Actors.Trust;
using Proto = Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Actors.Features.Trust.Rules;

/// <summary>
/// One payload of <see cref="SystemTopic.Trust"/>: the entry's author trusts this subject so much.
/// The entry's signature covers it.
/// </summary>
internal sealed record Attestation(Did Subject, TrustWeight Weight, string Note)
{
    /// <summary>Bytes of UTF-8: a sentence that gives the reason.</summary>
    public const int NoteBytesMax = 128;

    /// <summary>Key, weight and note need 180; the rest is for fields of later versions.</summary>
    public const int BytesMax = 512;

    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    /// <summary>Whether a note can be encoded, and is short enough.</summary>
    public static bool IsNote(string note) =>
        PublishKey.IsText(note) && Encoding.UTF8.GetByteCount(note) <= NoteBytesMax;

    public byte[] Encode() => new Proto.Attestation
    {
        Subject = ByteString.CopyFrom(Subject.Key),
        Weight = (uint)Weight.Millionths,
        Note = ByteString.CopyFrom(StrictUtf8.GetBytes(Note)),
    }.ToByteArray();

    /// <summary>Decodes untrusted bytes: either an attestation, or why there is none.</summary>
    public static bool TryDecode(
        ReadOnlyMemory<byte> bytes,
        [NotNullWhen(true)] out Attestation? attestation,
        [NotNullWhen(false)] out string? reason)
    {
        attestation = null;
        reason = null;
        if (bytes.Length > BytesMax)
        {
            reason = $"The attestation has {bytes.Length} bytes, but the limit is {BytesMax}.";
            return false;
        }

        try
        {
            attestation = Read(bytes);
            return true;
        }
        catch (FormatException e)
        {
            reason = e.Message;
            return false;
        }
    }

    private static Attestation Read(ReadOnlyMemory<byte> bytes)
    {
        var (subject, weight, note) = ((Did?)null, 0UL, "");
        var reader = new ProtobufReader(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.Attestation.SubjectFieldNumber:
                    subject = Did.FromKey(reader.Bytes.Span);
                    break;
                case Proto.Attestation.WeightFieldNumber:
                    weight = reader.Varint;
                    break;
                case Proto.Attestation.NoteFieldNumber:
                    note = Text(reader.Bytes.Span);
                    break;
            }
        }

        return weight <= TrustWeight.One
            ? new(
                subject ?? throw new FormatException("The attestation has no subject."),
                TrustWeight.OfMillionths((int)weight),
                note)
            : throw new FormatException(
                $"The weight is {weight} millionths, but the limit is {TrustWeight.One}.");
    }

    private static string Text(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > NoteBytesMax)
        {
            throw new FormatException(
                $"The note has {bytes.Length} bytes, but the limit is {NoteBytesMax}.");
        }

        try
        {
            return StrictUtf8.GetString(bytes);
        }
        catch (ArgumentException e)
        {
            throw new FormatException("The note is not valid UTF-8.", e);
        }
    }
}
