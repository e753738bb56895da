using System.Collections.Immutable;
using System.Data.Common;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Storage;

/// <summary>Reads and writes consumers' positions and publish keys in the tables.</summary>
internal static class SqlConsumers
{
    private const string Query =
        $"SELECT name, position FROM subscriptions WHERE topic = {SqlQueries.TopicNumber}";

    public static ImmutableArray<ConsumerOffset> Read(SqlSession session, TopicId topic) =>
        [.. session.Rows($"{Query} ORDER BY name", topic.Hash.ToArray()).Select(Of)];

    public static ConsumerOffset? Find(SqlSession session, TopicId topic, string name) => session
        .Rows($"{Query} AND name = ?2", topic.Hash.ToArray(), name)
        .Select(Of)
        .SingleOrDefault();

    public static void Write(SqlSession session, SqlTopic topic, ConsumerOffset reader) =>
        session.Run(
            "INSERT INTO subscriptions(topic, name, position) VALUES(?1, ?2, ?3) "
            + "ON CONFLICT(topic, name) DO UPDATE SET position = excluded.position",
            topic.Number, reader.Name, reader.Position);

    public static void Remove(SqlSession session, TopicId topic, string name) => session.Run(
        $"DELETE FROM subscriptions WHERE topic = {SqlQueries.TopicNumber} AND name = ?2",
        topic.Hash.ToArray(),
        name);

    /// <summary>Counts later entries; one by one only up to the last that was removed.</summary>
    public static long CountAfter(SqlSession session, TopicId topic, long position) =>
        (long)(session.Scalar(
            "SELECT position - greatest(?2, forgotten_to) "
            + "+ (SELECT count(*) FROM entries WHERE topic = topics.number "
            + "AND entries.position > ?2 AND entries.position <= forgotten_to) "
            + "- (SELECT count(*) FROM entries WHERE topic = topics.number "
            + "AND entries.position < -greatest(?2, forgotten_to)) FROM topics WHERE id = ?1",
            topic.Hash.ToArray(), position) ?? throw CommitValidator.TopicUnknown(topic));

    /// <summary>
    /// Counts the positions whose entries a closure withdrew; where retention removed nothing,
    /// returns the length of the range.
    /// </summary>
    public static long CountTakenBack(
        SqlSession session, TopicId topic, long after, long last) => (long)session.Scalar(
            "SELECT CASE WHEN forgotten_to <= ?2 THEN ?3 - ?2 ELSE (SELECT count(*) FROM entries "
            + "WHERE topic = topics.number AND entries.position BETWEEN -?3 AND -?2 - 1) END "
            + "FROM topics WHERE id = ?1",
            topic.Hash.ToArray(), after, last)!;

    public static DeliveryHistory History(SqlSession session, TopicId topic) => session
        .Rows(
            "SELECT history, taken_back, forgotten, forgotten_to, "
            + "(SELECT coalesce(string_agg(name, ','), '') FROM former_actors "
            + "WHERE topic = topics.number) FROM topics WHERE id = ?1",
            topic.Hash.ToArray())
        .Select(row => new DeliveryHistory(
            Convert.ToHexString(SqlRowMapper.Bytes(row, 0)),
            row.GetInt64(1), row.GetInt64(2), row.GetInt64(3), row.GetString(4)))
        .SingleOrDefault() ?? throw CommitValidator.TopicUnknown(topic);

    public static StoredPublish? FindKey(SqlSession session, TopicId topic, PublishKey key) =>
        session.Rows(
            $"SELECT {SqlRowMapper.LogColumns}, keys.seq, first, count, keys.id, keys.position "
            + "FROM keys JOIN logs ON logs.number = keys.log "
            + $"WHERE keys.topic = {SqlQueries.TopicNumber} AND key = ?2 "
            + "AND (closed_at IS NULL OR keys.seq < closed_at)",
            topic.Hash.ToArray(), key.Value)
            .Select(row => new StoredPublish(
                SqlRowMapper.Id(row, 7), new(SqlRowMapper.Log(row, 0), row.GetInt64(4)),
                row.GetInt32(5), row.GetInt32(6), row.GetInt64(8)))
            .SingleOrDefault();

    /// <summary>Writes a key; replaces only a disputed publish, which does not count.</summary>
    public static void WriteKey(
        SqlSession session, long topic, long log, PublishKeyRecord record)
    {
        var written = session.Change(
            "INSERT INTO keys(topic, key, log, seq, first, count, id, position) "
            + "VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8) ON CONFLICT(topic, key) DO UPDATE SET "
            + "log = excluded.log, seq = excluded.seq, first = excluded.first, "
            + "count = excluded.count, id = excluded.id, position = excluded.position "
            + "WHERE keys.seq >= (SELECT closed_at FROM logs WHERE number = keys.log)",
            topic, record.Key.Value, log, record.StoredPublish.Dot.Seq, record.StoredPublish.First,
            record.StoredPublish.Count, record.StoredPublish.Entry.Hash.ToArray(),
            record.StoredPublish.Position);
        Invariant.Holds(written == 1, $"key {record.Key} is already used.");
    }

    private static ConsumerOffset Of(
        DbDataReader row) => new(row.GetString(0), row.GetInt64(1));
}
