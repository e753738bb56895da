using System.Data.Common;

namespace Gossip.Actors.Storage.Sql;

/// <summary>Erases payloads from the tables, and keeps the statements that erase them.</summary>
internal static class SqlErasures
{
    private const string Columns = SqlRowMapper.LogColumns + ", seq, id, erased_by, signature";

    /// <summary>Finds an entry with payloads to erase, or one that is erased already with a higher
    /// form: of two forms the lower stays.</summary>
    private const string Find =
        "SELECT number, payload_count, size - length(header) - length(signature) FROM entries "
        + "WHERE log = ?1 AND seq = ?2 AND id = ?3 AND (payload_count > 0 "
        + "OR (length(payloads) = length(?4) AND substr(payloads, 1, 1) = substr(?4, 1, 1) "
        + "AND payloads > ?4))";

    public static void Keep(SqlSession session, long topic, Erasure erasure) => session.Run(
        $"INSERT INTO erasures(topic, {Columns}) "
        + "VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9) ON CONFLICT DO NOTHING",
        ValuesOf(topic, erasure));

    public static void Drop(SqlSession session, long topic, Erasure erasure) => session.Run(
        $"DELETE FROM erasures WHERE (topic, {Columns}) = (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)",
        ValuesOf(topic, erasure));

    public static IEnumerable<Erasure> Read(SqlSession session, long topic) => session
        .Rows($"SELECT {Columns} FROM erasures WHERE topic = ?1 ORDER BY number", topic)
        .Select(Read);

    /// <summary>Erases payloads of an entry; false when there is nothing to erase.</summary>
    public static bool Apply(SqlSession session, SqlLog log, Erasure erasure)
    {
        var (form, seq) = (erasure.ToForm(), erasure.Dot.Seq);
        var held = session.Rows(Find, log.Number, seq, erasure.Entry.Hash.ToArray(), form)
            .Select(row => (row.GetInt64(0), Payloads: row.GetInt32(1), Bytes: row.GetInt64(2)))
            .ToArray();
        if (held is not [var (number, payloads, bytes)])
        {
            return false;
        }

        var kept = 0;
        if (erasure.IsPartial)
        {
            // A damaged entry loses the messages when it is repaired.
            if (ReadIntact(session, number) is not { } entry
                || (erasure.ApplyTo(entry) is var left && ReferenceEquals(left, entry)))
            {
                return false;
            }

            (form, kept) = (left.PayloadList.ToArray(), left.MessageCount);
        }

        session.Run(
            "UPDATE entries SET payloads = ?2, payload_count = ?5, size = size - ?3, "
            + "checksum = (checksum & 4294967295) + ?4 WHERE number = ?1",
            number, form, bytes - form.Length, SqlRowMapper.Crc(form) << 32, kept);
        Shrink(session, log, seq, payloads - kept, bytes - form.Length);
        return true;
    }

    /// <summary>Gives an erased entry its payloads back, and removes its tombstone.</summary>
    public static void Undo(SqlSession session, SqlLog log, Entry entry)
    {
        var (seq, more) = (entry.Header.Seq, entry.PayloadList.Length - Erasure.FormBytes);
        session.Run("DELETE FROM tombstones WHERE log = ?1 AND seq = ?2", log.Number, seq);
        var changed = session.Change(
            "UPDATE entries SET payloads = ?4, payload_count = ?5, size = size + ?6, "
            + "checksum = (checksum & 4294967295) + ?7 "
            + "WHERE log = ?1 AND seq = ?2 AND id = ?3 AND payload_count = 0",
            log.Number, seq, entry.Id.Hash.ToArray(), entry.PayloadList, entry.MessageCount, more,
            SqlRowMapper.Checksum(entry) & ~4294967295);
        if (changed > 0)
        {
            Shrink(session, log, seq, -entry.MessageCount, -more);
        }
    }

    /// <summary>Counts what an entry has lost whose payloads are now in its row.</summary>
    public static void Shrink(SqlSession session, SqlLog log, long seq, int payloads, long bytes)
    {
        session.Files?.Erase(log.Number, seq);
        SqlSegments.Shrink(session, log, seq, bytes);
        if (!log.IsDisputed(seq))
        {
            log.Tally = log.Tally.Less(payloads, bytes);
        }
    }

    private static Entry? ReadIntact(SqlSession session, long number)
    {
        try
        {
            return session
                .Rows($"SELECT {SqlRowMapper.EntryColumns} FROM entries WHERE number = ?1", number)
                .Select(row => SqlRowMapper.Entry(row, 0, session.Files)).Single();
        }
        catch (DamagedRowException)
        {
            return null;
        }
    }

    private static object?[] ValuesOf(long topic, Erasure erasure) =>
    [
        topic, .. SqlRowMapper.Key(erasure.Dot.Log), erasure.Dot.Seq,
        erasure.Entry.Hash.ToArray(), erasure.By.Key.ToArray(), erasure.Signature,
    ];

    private static Erasure Read(DbDataReader row) => new(
        new(SqlRowMapper.Log(row, 0), row.GetInt64(4)),
        SqlRowMapper.Id(row, 5),
        Did.FromKey(SqlRowMapper.Bytes(row, 6)),
        SqlRowMapper.Bytes(row, 7));
}
