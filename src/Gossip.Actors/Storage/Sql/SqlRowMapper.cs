using System.Buffers.Binary;
using System.Data.Common;
using System.Globalization;
using System.Numerics;

namespace Gossip.Actors.Storage.Sql;

/// <summary>
/// Converts rows into the objects that they store. Throws a <see cref="FormatException"/> for
/// malformed ones, which <see cref="ISqlDatabase.Map"/> reports as corruption.
/// </summary>
internal static class SqlRowMapper
{
    /// <summary>Columns that <see cref="Log"/> reads.</summary>
    public const string LogColumns = "author, incarnation, admission_seq, admission_id";

    /// <summary>Columns that <see cref="Record"/> reads, the log's first.</summary>
    public const string RecordColumns = LogColumns
        + ", floor, head, head_id, delivered, delivered_id, closed_at"
        + ", proof_first, proof_first_signature, proof_second, proof_second_signature, policy_end"
        + ", lost, floor_max, skipped, implied_at";

    public const string HeaderColumns = "id, header, signature, number";

    public const string EntryColumns = HeaderColumns + ", payloads, checksum";

    public static byte[] Bytes(DbDataReader row, int column) =>
        row.GetFieldValue<byte[]>(column);

    public static EntryId Id(DbDataReader row, int column) =>
        new(Hash.Read(Bytes(row, column)));

    public static LogStatistics Tally(DbDataReader row, int column) => new(
        row.GetInt64(column),
        row.GetInt64(column + 1),
        row.GetInt64(column + 2),
        row.GetInt64(column + 3),
        row.GetInt64(column + 4));

    public static LogId Log(DbDataReader row, int column) => new(
        Did.FromKey(Bytes(row, column)),
        unchecked((ulong)row.GetInt64(column + 1)),
        new(row.GetInt64(column + 2), Id(row, column + 3)));

    public static object?[] Key(LogId log) =>
    [
        log.Author.Key.ToArray(),
        unchecked((long)log.Incarnation),
        log.Invitation.Seq,
        log.Invitation.Id.Hash.ToArray(),
    ];

    public static LogRecord Record(DbDataReader row, int column, LogId? log = null) => new()
    {
        Log = log ?? Log(row, column),
        Floor = row.GetInt64(column + 4),
        Head = row.GetInt64(column + 5),
        HeadId = Id(row, column + 6),
        Delivered = row.GetInt64(column + 7),
        DeliveredId = Id(row, column + 8),
        Closure = row.IsDBNull(column + 10) ? null : ClosureOf(row, column + 10),
        PolicyEnd = row.IsDBNull(column + 14) ? long.MaxValue : row.GetInt64(column + 14),
        Lost = Slots(row.GetString(column + 15)),
        FloorMax = row.GetInt64(column + 16),
        Skipped = Slots(row.GetString(column + 17)),
        ImpliedAt = row.GetInt64(column + 18),
    };

    /// <summary>As <see cref="Record"/>, for an open and delivered log without gaps.</summary>
    public static LogRecord PlainRecord(DbDataReader row, int column, LogId log)
    {
        var floor = row.GetInt64(column + 4);
        var head = row.GetInt64(column + 5);
        var headId = Id(row, column + 6);
        return new()
        {
            Log = log,
            Floor = floor,
            FloorMax = floor,
            Head = head,
            HeadId = headId,
            Delivered = head,
            DeliveredId = headId,
            ImpliedAt = row.GetInt64(column + 18),
        };
    }

    /// <summary>Formats slots as ranges with both ends included, such as "2-5 9-9".</summary>
    public static string Text(IntervalSet slots) =>
        string.Join(' ', slots.Select(r => FormattableString.Invariant($"{r.First}-{r.Last}")));

    public static IntervalSet Slots(string text)
    {
        return text.Length == 0 ? IntervalSet.Empty : IntervalSet.Of(
            from range in text.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            select range.Split('-') is [var first, var last]
                ? new SeqRange(Number(first), Number(last))
                : throw new FormatException($"'{text}' is not a list of slots"));
        static long Number(string digits) => long.Parse(digits, CultureInfo.InvariantCulture);
    }

    private static LogClosure ClosureOf(DbDataReader row, int column)
    {
        var proof = new ClosureProof(Header(row, column), Header(row, column + 2));
        return proof.Slot is { } slot
            ? new(slot, proof.Detached())
            : throw new FormatException("a stored fork proof is invalid");
    }

    /// <summary>Reads an entry from <see cref="EntryColumns"/>, and checks all its bytes.</summary>
    public static Entry Entry(DbDataReader row, int column, IPayloadFiles? files)
    {
        var list = Bytes(row, column + 4);
        var entry = new Entry(
            HeldHeader(row, column),
            list is [] && files is not null ? files.Read(row.GetInt64(column + 3)) : list);
        var damage =
            !row.IsDBNull(column + 5) && row.GetInt64(column + 5) != Checksum(entry)
                ? "its signature is wrong"
            : entry is { IsErased: false, IsPartlyErased: false }
                && Hash.OfBytes(entry.PayloadList.Span) != entry.Header.PayloadHash
                ? "its messages do not match the signature"
            : null;
        return damage is null
            ? entry
            : throw new DamagedRowException(row.GetInt64(column + 3), damage);
    }

    /// <summary>
    /// Covers what no hash does: the signature, and an erasure in place of the payloads. To verify
    /// those at each read would take a thousand times as long.
    /// </summary>
    public static long Checksum(Entry entry) => Crc(entry.SignedHeader.Signature.Span)
        + (entry.IsErased || entry.IsPartlyErased ? Crc(entry.PayloadList.Span) << 32 : 0);

    /// <summary>CRC-32C.</summary>
    public static long Crc(ReadOnlySpan<byte> bytes)
    {
        var sum = uint.MaxValue;
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
        {
            sum = BitOperations.Crc32C(sum, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        }

        foreach (var part in bytes)
        {
            sum = BitOperations.Crc32C(sum, part);
        }

        return ~sum;
    }

    /// <summary>Reads a header from <see cref="HeaderColumns"/>, and checks its id.</summary>
    public static SignedHeader HeldHeader(DbDataReader row, int column)
    {
        try
        {
            var header = Header(row, column + 1);
            return header.Id == Id(row, column)
                ? header
                : throw new FormatException("its header changed since it was stored");
        }
        catch (FormatException e)
        {
            throw new DamagedRowException(row.GetInt64(column + 3), e.Message);
        }
    }

    /// <summary>
    /// Reads the columns id, header and signature. Returns null for a damaged header, where the
    /// reader must not wait for a repair.
    /// </summary>
    public static SignedHeader? IntactHeader(DbDataReader row)
    {
        var (id, bytes) = (Id(row, 0), Bytes(row, 1));
        return EntryId.Of(bytes) == id && EntryFormat.TryDecodeHeader(bytes, out var header)
            ? new(header, id, bytes, Bytes(row, 2))
            : null;
    }

    public static SignedHeader Header(byte[] bytes, byte[] signature) =>
        EntryFormat.TryDecodeHeader(bytes, out var header)
            ? new(header, EntryId.Of(bytes), bytes, signature)
            : throw new FormatException("a stored header cannot be read");

    private static SignedHeader Header(DbDataReader row, int column) =>
        Header(Bytes(row, column), Bytes(row, column + 1));
}
