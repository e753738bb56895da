namespace Gossip.Actors.Storage.Sql;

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

    /// <summary>Nothing that was erased comes back.</summary>
    public static void Restore(SqlSession session, SqlTopicCache topics, Entry copy)
    {
        var (signed, seq) = (copy.SignedHeader, copy.Header.Seq);
        if (topics.Get(signed.Topic, signed.Topic).Logs.Find(copy.Header.Log) is not { } log)
        {
            return;
        }

        var recorded =
            SqlTombstones.ReadErasures(session, signed.Topic, copy.Dot.Log, new(seq, seq), 1);
        var entry = recorded is [{ IsPartial: true } part] && part.Entry == copy.Id
            ? part.ApplyTo(copy)
            : copy;
        const string Row = "log = ?1 AND seq = ?2 AND (id = ?3 OR header = ?4)";
        object?[] key = [log.Number, seq, entry.Id.Hash.ToArray(), signed.HeaderBytes];
        var (count, size) = session
            .Rows($"SELECT payload_count, size FROM entries WHERE {Row}", key)
            .Select(row => (row.GetInt32(0), row.GetInt64(1))).FirstOrDefault();

        // A partial erasure cannot be applied to a damaged entry, and each node has its own form.
        if (entry.IsPartlyErased
            ? count < entry.MessageCount || size == 0
            : count != entry.MessageCount || size != entry.Size)
        {
            return;
        }

        session.Transact(() =>
        {
            session.Run(
                "UPDATE entries SET id = ?3, header = ?4, signature = ?5, payloads = ?6, "
                + $"checksum = ?7, size = ?8, payload_count = ?9 WHERE {Row}",
                [
                    .. key, signed.Signature, entry.PayloadList, SqlRowMapper.Checksum(entry),
                    entry.Size, entry.MessageCount,
                ]);
            if (entry.IsPartlyErased)
            {
                var (fewer, less) = (count - entry.MessageCount, size - entry.Size);
                SqlErasures.Shrink(session, log, seq, fewer, less);
                session.Run(
                    "UPDATE logs SET payloads = payloads - ?2, bytes = bytes - ?3 "
                    + "WHERE number = ?1 AND (closed_at IS NULL OR closed_at > ?4)",
                    log.Number, fewer, less, seq);
            }
        });
    }
}

/// <summary>The row of entries with this number is not what was stored.</summary>
internal sealed class DamagedRowException(long number, string message) : FormatException(message)
{
    public long Number => number;
}
