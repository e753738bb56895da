using System.Globalization;

namespace Gossip.Actors.Storage.Sql;

/// <summary>
/// Reads and writes publish keys. The table <c>keys</c> has those that this store committed;
/// <c>recovered_keys</c> has, by their hashes, those that came back in entries from peers. Only a
/// key with a content hash has a time, and so can expire.
/// </summary>
internal static class SqlPublishKeys
{
    /// <summary>The row of <c>meta</c> that is set while keys may still come back.</summary>
    public const string RecoveryMark = "recovering-keys";

    /// <summary>Keys that one statement deletes, so that commits wait only briefly.</summary>
    private const int ExpiredMax = 10_000;

    private const string Own = "keys";
    private const string Recovered = "recovered_keys";

    private static readonly string[] Tables = [Own, Recovered];

    public static StoredPublish? Find(SqlSession session, TopicId topic, PublishKey key) =>
        Find(session, Own, topic, key.Value);

    /// <inheritdoc cref="IRecoveredKeyStore.FindKeyAsync"/>
    public static StoredPublish? Find(
        SqlSession session, TopicId topic, PublishKey key, UInt128 hash) =>
        Find(session, topic, key) ?? Find(session, Recovered, topic, TextOf(hash));

    /// <summary>Whether this store committed the key, even in an entry that is disputed.</summary>
    public static bool Exists(SqlSession session, long topic, PublishKey key) => session.Scalar(
        $"SELECT 1 FROM {Own} WHERE {SeatRows.And}topic = ?1 AND key = ?2",
        topic, key.Value) is not null;

    /// <summary>Writes the keys of a commit.</summary>
    public static void Write(
        SqlSession session, long topic, TopicCommit commit, Func<LogId, long> numberOf)
    {
        foreach (var (key, publish) in commit.Keys)
        {
            var written = session.Change(Insert(Own), ValuesOf(key.Value, publish));
            Invariant.Holds(written == 1, $"key {key} is already used.");
        }

        foreach (var (hash, publish) in commit.RecoveredKeys)
        {
            // A later entry of the same log has the key only if the earlier use had expired.
            session.Run(
                $"{Insert(Recovered)} OR (k.log = excluded.log AND k.seq < excluded.seq)",
                ValuesOf(TextOf(hash), publish));
        }

        object?[] ValuesOf(string key, StoredPublish publish) =>
        [
            topic, key, numberOf(publish.Dot.Log), publish.Dot.Seq, publish.First, publish.Count,
            publish.Entry.Hash.ToArray(), publish.Position, publish.Content?.ToArray(),
            publish.Content is null ? null : commit.Arrived,
        ];
    }

    /// <summary>Deletes some keys from before a time; returns whether more may be left.</summary>
    public static bool Expire(SqlSession session, long before) => ExpiredMax <= Tables.Sum(
        table => session.Change(
            $"DELETE FROM {table} WHERE {SeatRows.And}(topic, key) IN "
            + $"(SELECT topic, key FROM {table} WHERE {SeatRows.And}time < ?1 LIMIT {ExpiredMax})",
            before));

    /// <summary>Moves the times with a clock that was set, so that no key expires early.</summary>
    public static void Follow(SqlSession session, ClockLeap leap)
    {
        foreach (var table in Tables)
        {
            session.Run(
                $"UPDATE {table} SET time = time + ?1 WHERE {SeatRows.And}time BETWEEN ?2 AND ?3",
                leap.By, leap.First, leap.Last);
        }
    }

    /// <summary>The statement replaces only a disputed publish, which does not count.</summary>
    private static string Insert(string table) =>
        $"INSERT INTO {table} AS k({SeatRows.Column}topic, key, log, seq, first, count, id, "
        + $"position, content, time) VALUES({SeatRows.Value}?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, "
        + $"?10) ON CONFLICT({SeatRows.Column}topic, key) "
        + "DO UPDATE SET log = excluded.log, seq = excluded.seq, first = excluded.first, "
        + "count = excluded.count, id = excluded.id, position = excluded.position, "
        + "content = excluded.content, time = excluded.time "
        + "WHERE k.seq >= (SELECT closed_at FROM logs WHERE number = k.log)";

    private static StoredPublish? Find(
        SqlSession session, string table, TopicId topic, string key) => session
        .Rows(
            $"SELECT {SqlRowMapper.LogColumns}, k.seq, first, count, k.id, "
            + "coalesce(nullif(k.position, 0), (SELECT e.position FROM entries e "
            + "WHERE e.log = k.log AND e.seq = k.seq), 0), content "
            + $"FROM {table} k JOIN logs ON logs.number = k.log "
            + $"WHERE {SeatRows.And}k.topic = {SqlQueries.TopicNumber} AND key = ?2 "
            + "AND (closed_at IS NULL OR k.seq < closed_at)",
            topic.Hash.ToArray(), key)
        .Select(row => new StoredPublish(
            SqlRowMapper.Id(row, 7), new(SqlRowMapper.Log(row, 0), row.GetInt64(4)),
            row.GetInt32(5), row.GetInt32(6), row.GetInt64(8))
        {
            Content = row.IsDBNull(9) ? null : Hash.Read(SqlRowMapper.Bytes(row, 9)),
        })
        .SingleOrDefault();

    private static string TextOf(UInt128 hash) =>
        hash.ToString("x32", CultureInfo.InvariantCulture);
}
