using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>
/// Decodes revocations. Written by hand, as for headers: it is the one change of policy that is
/// long. A field that this version does not know makes a revocation unreadable.
/// </summary>
internal static class RevocationDecoder
{
    /// <exception cref="FormatException">The revocation cannot be read as a whole.</exception>
    public static PolicyChange.Revocation Read(ReadOnlyMemory<byte> body)
    {
        Did? author = null;
        var reader = new ProtobufReader(body);
        var admissions = ImmutableArray.CreateBuilder<InvitationId>(AtMost(
            PolicyChange.Revocation.AdmissionsMax,
            reader.Count(Proto.Revocation.AdmissionsFieldNumber)));
        var logs = ImmutableArray.CreateBuilder<LastSlot>(AtMost(
            PolicyChange.Revocation.LogsMax,
            reader.Count(Proto.Revocation.LogsFieldNumber)));
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.Revocation.AuthorFieldNumber when author is null:
                    author = Did.FromKey(reader.Bytes.Span);
                    break;
                case Proto.Revocation.AdmissionsFieldNumber:
                    admissions.Add(AdmissionIn(reader.Bytes));
                    break;
                case Proto.Revocation.LogsFieldNumber:
                    logs.Add(LastSlotIn(reader.Bytes));
                    break;
                default:
                    throw Unknown(reader.Field);
            }
        }

        return new(
            author ?? throw new FormatException("A revocation names no author."),
            admissions.MoveToImmutable(),
            logs.MoveToImmutable());
    }

    private static InvitationId AdmissionIn(ReadOnlyMemory<byte> body)
    {
        var seq = 0UL;
        ReadOnlyMemory<byte> id = default;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.AdmissionRef.SeqFieldNumber when seq == 0:
                    seq = reader.Varint;
                    break;
                case Proto.AdmissionRef.IdFieldNumber when id.IsEmpty:
                    id = reader.Bytes;
                    break;
                default:
                    throw Unknown(reader.Field);
            }
        }

        return seq == 0 && id.IsEmpty
            ? InvitationId.None
            : new(EntryFormat.DecodeSeq(seq), new(Hash.Read(id.Span)));
    }

    public static LastSlot LastSlotIn(ReadOnlyMemory<byte> body)
    {
        var (log, seq) = (default(LogId), 0UL);
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.LastSlot.LogFieldNumber when log is null:
                    log = RowDecoder.Log(reader.Bytes);
                    break;
                case Proto.LastSlot.SeqFieldNumber when seq == 0:
                    seq = reader.Varint;
                    break;
                default:
                    throw Unknown(reader.Field);
            }
        }

        return new(
            log ?? throw new FormatException("A last slot names no log."),
            seq < Dot.SeqMax
                ? (long)seq
                : throw new FormatException($"A last slot must be below 2^53, not {seq}."));
    }

    private static int AtMost(int max, int count) => count <= max
        ? count
        : throw new FormatException($"A revocation lists {count} items, but the limit is {max}.");

    private static FormatException Unknown(int field) =>
        new($"Field {field} of a revocation is unknown or occurs twice.");
}
