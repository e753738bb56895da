using Gossip.Actors.Protocol;

namespace Gossip.Actors.Storage;

/// <summary>Names entries whose bytes changed in the database, and writes them anew.</summary>
internal static class SqlDamage
{
    /// <summary>Finds the slot of a row by its other columns: its header may be unreadable.
    /// </summary>
    public static Exception Explain(SqlSession session, DamagedRowException damage) => session
        .Rows(
            $"SELECT {SqlRowMapper.LogColumns}, seq, topics.id, topics.name FROM entries "
            + "JOIN logs ON logs.number = entries.log JOIN topics ON topics.number = logs.topic "
            + "WHERE entries.number = ?1",
            damage.Number)
        .Select(row => (
            Entry: new DamagedEntry(
                new(SqlRowMapper.Id(row, 5).Hash), new(SqlRowMapper.Log(row, 0), row.GetInt64(4))),
            Topic: row.GetText(6)))
        .Select(Exception (found) => new StoreException(
            StoreFault.Corrupt,
            $"{found.Entry.Dot} in '{found.Topic}' is damaged on disk: {damage.Message}. It is "
            + "fetched again from a peer that holds it; check the disk.",
            inner: damage)
        {
            Entry = found.Entry,
        })
        .FirstOrDefault(damage);

    /// <summary>Size and count must be equal too, so that nothing erased comes back.</summary>
    public static void Restore(SqlSession session, SqlTopicCache topics, Entry entry)
    {
        var signed = entry.SignedHeader;
        if (topics.Get(signed.Topic, signed.Topic).Logs.Find(entry.Header.Log) is { } log)
        {
            session.Run(
                "UPDATE entries SET id = ?3, header = ?4, signature = ?5, payloads = ?6, "
                + "checksum = ?7 WHERE log = ?1 AND seq = ?2 AND (id = ?3 OR header = ?4) "
                + "AND size = ?8 AND payload_count = ?9",
                log.Number, entry.Header.Seq, entry.Id.Hash.ToArray(), signed.HeaderBytes,
                signed.Signature, entry.PayloadList, SqlRowMapper.Checksum(entry), entry.Size,
                entry.PayloadCount);
        }
    }
}

/// <summary>The row of entries with this number is not what was stored.</summary>
internal sealed class DamagedRowException(long number, string message) : FormatException(message)
{
    public long Number => number;
}
