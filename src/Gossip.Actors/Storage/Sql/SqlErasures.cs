using System.Data.Common;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Storage;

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

    /// <summary>Erases an entry's payloads; false when there is nothing to erase.</summary>
    public static bool Apply(SqlSession session, SqlLog log, Erasure erasure)
    {
        var form = erasure.ToForm();
        var held = session
            .Rows(Find, log.Number, erasure.Dot.Seq, erasure.Entry.Hash.ToArray(), form)
            .Select(row => (row.GetInt64(0), Payloads: row.GetInt32(1), Bytes: row.GetInt64(2)))
            .ToArray();
        if (held is not [var (number, payloads, bytes)])
        {
            return false;
        }

        var less = bytes - form.Length;
        session.Run(
            "UPDATE entries SET payloads = ?2, payload_count = 0, size = size - ?3, "
            + "checksum = (checksum & 4294967295) + ?4 WHERE number = ?1",
            number, form, less, SqlRowMapper.Crc(form) << 32);
        session.Files?.Erase(log.Number, erasure.Dot.Seq);
        SqlSegments.Shrink(session, log, erasure.Dot.Seq, less);
        if (!log.IsDisputed(erasure.Dot.Seq))
        {
            log.Tally = log.Tally.Less(payloads, less);
        }

        return true;
    }

    /// <summary>Gives an erased entry its payloads back, and removes its tombstone.</summary>
    public static void Undo(SqlSession session, SqlLog log, Entry entry)
    {
        var (seq, more) = (entry.Header.Seq, entry.PayloadList.Length - Erasure.FormBytes);
        session.Run("DELETE FROM tombstones WHERE log = ?1 AND seq = ?2", log.Number, seq);
        var changed = session.Change(
            "UPDATE entries SET payloads = ?4, payload_count = ?5, size = size + ?6, "
            + "checksum = checksum & 4294967295 "
            + "WHERE log = ?1 AND seq = ?2 AND id = ?3 AND payload_count = 0",
            log.Number, seq, entry.Id.Hash.ToArray(), entry.PayloadList, entry.PayloadCount, more);
        if (changed > 0)
        {
            SqlSegments.Shrink(session, log, seq, -more);
            log.Tally = log.IsDisputed(seq)
                ? log.Tally
                : log.Tally.Less(-entry.PayloadCount, -more);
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
