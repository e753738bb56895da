using System.Collections.Immutable;

namespace Gossip.Actors.Storage.Sql;

/// <summary>
/// Marks topics as left, and deletes their rows; see <see cref="ITopicRemovalStore"/>. The rows go
/// in many transactions: a single one would block all publishes, and its write-ahead log would need
/// as much room as the topic.
/// </summary>
internal static class SqlLeftTopics
{
    public const string Prefix = "left:";

    private const string Deleting = "deleting";
    private const string Deleted = "deleted";

    /// <summary>About as many entries, keys or message ids as one transaction deletes.</summary>
    private const int RowsMax = 8192;

    private static readonly string[] KeyTables = ["keys", "recovered_keys"];

    /// <summary>The other tables with a column <c>topic</c> of which nothing is kept.</summary>
    private static readonly string[] TopicTables =
        ["late", "subscriptions", "former_actors", "consumer_groups"];

    /// <summary>The other tables with a column <c>log</c> of which nothing is kept.</summary>
    private static readonly string[] LogTables = ["segments", "deleted_heads", "entry_ages"];

    /// <summary>The topics that were not left, by name.</summary>
    public static ImmutableArray<TopicRef> Joined(SqlSession session)
    {
        var left = Ids(session);
        return SqlQueries.Topics(session).RemoveAll(topic => left.Contains(topic.Id));
    }

    /// <summary>The ids of the topics that were left.</summary>
    public static HashSet<TopicId> Ids(SqlSession session) => [.. Marked(session, "%")];

    /// <summary>The topics that were left.</summary>
    public static ImmutableArray<TopicRef> All(SqlSession session) =>
        Ids(session) is { Count: > 0 } left
            ? [.. SqlQueries.Topics(session).Where(t => left.Contains(t.Id))]
            : [];

    /// <summary>The topics that were left, and still have rows to delete.</summary>
    public static TopicId[] Undeleted(SqlSession session) => [.. Marked(session, Deleting)];

    /// <summary>Marks a topic as left. Call it in a transaction.</summary>
    public static void Mark(SqlSession session, TopicRef topic)
    {
        session.SetMeta(KeyOf(topic.Id), Deleting);
        session.Run(
            $"UPDATE {SeatRows.Topics} SET own_incarnation = NULL WHERE {SeatRows.And}id = ?1",
            topic.Id.Hash.ToArray());
        foreach (var actor in SqlConsumers.ActorNames(session).Select(stored => stored.Name)
            .Where(name => name[..name.LastIndexOf('/')] == topic.Name.Value))
        {
            SqlConsumers.WriteActorName(session, actor, traits: null);
        }
    }

    /// <summary>
    /// Deletes the next rows of a topic; false when none are left, or it was joined again. Call it
    /// in a transaction.
    /// </summary>
    public static bool DeleteSome(SqlSession session, SqlTopicCache topics, TopicId id) =>
        session.GetMeta(KeyOf(id)) == Deleting && DeleteNext(session, topics, id);

    /// <summary>
    /// Makes way for a topic that is being joined. Returns the highest position that readers may
    /// still hold from another topic that had its name.
    /// </summary>
    public static long PrepareJoin(SqlSession session, SqlTopicCache topics, TopicRef topic)
    {
        var (id, name) = (topic.Id.Hash.ToArray(), topic.Name.Value);
        var (used, isNameTaken) = (0L, false);
        foreach (var other in session
            .Rows(
                $"SELECT id FROM {SeatRows.Topics} WHERE {SeatRows.And}name = ?1 AND id <> ?2",
                name, id)
            .Select(row => new TopicId(SqlRowMapper.Id(row, 0).Hash)).ToList())
        {
            isNameTaken = session.GetMeta(KeyOf(other)) is null;
            if (!isNameTaken)
            {
                // Only owned topics can share a name, and a name must be unique in the table.
                used = HighestPosition(session, topics.Get(other, other));
                Rename(session, other, $"{other.ToString()[..32]}@{topic.Name.Owner}");
            }
        }

        if (session.GetMeta(KeyOf(topic.Id)) is not null)
        {
            Rename(session, topic.Id, isNameTaken ? throw CommitValidator.Named(topic) : name);

            // Also after a complete deletion: a consumer may have stored its position since.
            while (DeleteNext(session, topics, topic.Id))
            {
            }

            session.DeleteMeta(KeyOf(topic.Id));
        }

        return used;
    }

    /// <summary>Makes a topic without entries skip all positions up to one that was used.</summary>
    public static void SkipPositions(SqlSession session, SqlTopic topic, long used)
    {
        if (used > 0)
        {
            // The last position of a gap must be one that was never given out.
            session.Run(
                "INSERT INTO position_gaps(topic, low, high) "
                + "VALUES(?1, 0, ?2) ON CONFLICT(topic, low) "
                + "DO UPDATE SET high = greatest(position_gaps.high, excluded.high)",
                topic.Number, used + 1);
        }
    }

    /// <summary>Deletes the next rows of a topic that no node has; false when none are left.
    /// </summary>
    public static bool DeleteNext(SqlSession session, SqlTopic topic)
    {
        var policyLogs = session
            .Rows(
                $"SELECT {SqlRowMapper.HeaderColumns} FROM policies WHERE topic = ?1", topic.Number)
            .Select(row => SqlRowMapper.IntactHeader(row)?.Header)
            .Where(header => header is { IsPolicy: true }).Select(header => header!.Log)
            .ToHashSet();
        var logs = topic.Logs.ReadAll().Where(log => !policyLogs.Contains(log.Key))
            .Select(log => log.Value).ToArray();
        if (DeleteEntries(session, topic, logs) || DeleteKeys(session, topic)
            || DeleteMessageIds(session, topic))
        {
            return true;
        }

        Array.ForEach(logs, log => Reset(session, log));
        Reset(session, topic);
        return false;
    }

    private static bool DeleteNext(SqlSession session, SqlTopicCache topics, TopicId id)
    {
        try
        {
            var hasMore = DeleteNext(session, topics.Get(id, id));
            if (!hasMore)
            {
                session.SetMeta(KeyOf(id), Deleted);
            }

            return hasMore;
        }
        finally
        {
            topics.Forget(id);
        }
    }

    /// <summary>Deletes the first entries as retention does; false if there were none.</summary>
    private static bool DeleteEntries(SqlSession session, SqlTopic topic, SqlLog[] logs)
    {
        var (cost, bytes) = (0L, 0L);
        foreach (var log in logs)
        {
            var (floor, rows) = (0L, 0);
            foreach (var row in session.Rows(
                $"SELECT seq, size FROM entries WHERE log = ?1 ORDER BY seq LIMIT {RowsMax}",
                log.Number))
            {
                (floor, rows) = (row.GetInt64(0) + 1, rows + 1);
                bytes += row.GetInt64(1);
                if (bytes >= DeletionSteps.BytesMax)
                {
                    break;
                }
            }

            if (rows > 0)
            {
                SqlSegments.Trim(session, topic.Number, log, floor);
                cost += Math.Max(DeletionSteps.CostMin, rows);
            }

            if (cost >= RowsMax || bytes >= DeletionSteps.BytesMax)
            {
                break;
            }
        }

        return cost > 0;
    }

    private static bool DeleteKeys(SqlSession session, SqlTopic topic) => KeyTables.Any(
        table => session.Change(
            $"DELETE FROM {table} WHERE topic = ?1 "
            + $"AND key IN (SELECT key FROM {table} WHERE topic = ?1 LIMIT {RowsMax})",
            topic.Number) > 0);

    private static bool DeleteMessageIds(SqlSession session, SqlTopic topic) => session.Change(
        "DELETE FROM message_ids WHERE (log, seq, item) IN (SELECT m.log, m.seq, m.item "
        + "FROM logs CROSS JOIN message_ids m WHERE topic = ?1 AND m.log = logs.number "
        + $"LIMIT {RowsMax})",
        topic.Number) > 0;

    /// <summary>Deletes a log's row, or empties it if it has an end or tombstones.</summary>
    private static void Reset(SqlSession session, SqlLog log)
    {
        foreach (var table in LogTables)
        {
            session.Run($"DELETE FROM {table} WHERE log = ?1", log.Number);
        }

        session.Run(
            "DELETE FROM logs WHERE number = ?1 AND closed_at IS NULL "
            + "AND NOT EXISTS(SELECT 1 FROM tombstones WHERE log = ?1)",
            log.Number);
        session.Run(
            "UPDATE logs SET floor = 1, floor_max = 1, head = 0, head_id = ?2, delivered = 0, "
            + "delivered_id = ?2, entries = 0, payloads = 0, bytes = 0, oldest = 0, newest = 0, "
            + "lost = '', skipped = '', implied_at = 0 WHERE number = ?1",
            log.Number, new byte[Hash.Bytes]);
    }

    /// <summary>Starts a new order of delivery, in which topic actors begin again.</summary>
    private static void Reset(SqlSession session, SqlTopic topic)
    {
        foreach (var table in TopicTables)
        {
            session.Run($"DELETE FROM {table} WHERE topic = ?1", topic.Number);
        }

        SqlKeyIndex.Clear(session, topic.Number);
        if (topic.Position > 0)
        {
            var used = HighestPosition(session, topic);
            session.Run("DELETE FROM position_gaps WHERE topic = ?1", topic.Number);
            SkipPositions(session, topic, used);
        }

        session.Run(
            "UPDATE topics SET position = 0, taken_back = 0, forgotten = 0, forgotten_to = 0, "
            + "history = ?2 WHERE number = ?1",
            topic.Number, RandomSource.NextBytes(8));
    }

    private static long HighestPosition(SqlSession session, SqlTopic topic) => (long)session.Scalar(
        "SELECT greatest(position, (SELECT coalesce(max(high), 0) FROM position_gaps "
        + "WHERE topic = topics.number)) FROM topics WHERE number = ?1",
        topic.Number)!;

    private static void Rename(SqlSession session, TopicId topic, string name) =>
        session.Run(
            $"UPDATE {SeatRows.Topics} SET name = ?2 WHERE {SeatRows.And}id = ?1",
            topic.Hash.ToArray(), name);

    private static string KeyOf(TopicId topic) => $"{Prefix}{topic}";

    /// <summary>The database filters, because the mark of every topic that was left stays.
    /// </summary>
    private static IEnumerable<TopicId> Marked(SqlSession session, string statePattern) => session
        .Rows(
            $"SELECT key FROM meta WHERE {session.KeyStartsWith(Prefix)} AND value LIKE ?1",
            statePattern)
        .Select(row =>
            new TopicId(Hash.Read(Convert.FromHexString(row.GetString(0)[Prefix.Length..]))));
}
