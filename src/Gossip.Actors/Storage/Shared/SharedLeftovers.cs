namespace Gossip.Actors.Storage.Shared;

/// <summary>
/// Deletes the bulk of the topics that seats have left, in many transactions. The table
/// <c>leftovers</c> lists that work, so any instance can continue it. Nobody can join a topic until
/// its work is done.
/// </summary>
internal static class SharedLeftovers
{
    /// <summary>Stands for the rows that all seats of a topic have shared.</summary>
    private const long AllSeats = 0;

    /// <summary>An event of an actor can be large.</summary>
    private const int RowsMax = 1024;

    /// <summary>The tables with a column <c>topic</c> that only a shared store has.</summary>
    private static readonly string[] SharedTables = ["topic_marks"];

    /// <summary>Adds the work for a topic that a seat has just left.</summary>
    public static void Add(SqlSession session, long topic, long seat)
    {
        session.InsertNew("leftovers(topic, seat) VALUES(?1, ?2)", [topic, seat]);
        if (session.Scalar("SELECT 1 FROM seat_topics WHERE number = ?1 LIMIT 1", topic) is null)
        {
            session.InsertNew("leftovers(topic, seat) VALUES(?1, ?2)", [topic, AllSeats]);
        }
    }

    /// <summary>Returns what matches the persistence ids of a topic's actors in LIKE.</summary>
    public static string ReadActorPattern(SqlSession session, long topic) => session
        .Rows("SELECT history FROM topics WHERE number = ?1", topic)
        .Select(row => $"%/{Convert.ToHexString(SqlRowMapper.Bytes(row, 0))}").Single();

    /// <summary>Does all the work, or that of one topic, between the other writes.</summary>
    public static async Task DeleteAsync(SqlWriter writer, TopicId? only, CancellationToken stop)
    {
        while (await writer.WithAsync((session, _) => DeleteSome(session, only), stop)
            .ConfigureAwait(false))
        {
        }
    }

    /// <summary>Deletes the next rows in a transaction of its own; false if there were none.
    /// </summary>
    public static bool DeleteSome(SqlSession session, TopicId? only)
    {
        var next = only is { } id
            ? session.Scalar(
                "SELECT min(topic) FROM leftovers JOIN topics ON number = topic WHERE id = ?1",
                id.Hash.ToArray())
            : session.Scalar("SELECT min(topic) FROM leftovers");
        if (next is long topic)
        {
            session.Transact(() => DeleteNext(session, topic));
        }

        return next is long;
    }

    /// <summary>Deletes some of a seat's publish keys and actors' events; false if none are left.
    /// </summary>
    /// <param name="session">The connection.</param>
    /// <param name="seat">The seat.</param>
    /// <param name="topic">The number of the only topic, or null for all.</param>
    public static bool DeleteBulk(SqlSession session, long seat, long? topic)
    {
        var (first, last) = (topic ?? 0, topic ?? long.MaxValue);
        return DeleteKeys("keys") || DeleteKeys("recovered_keys") || session.Change(
            "DELETE FROM actor_events WHERE (seat, actor, seq) IN (SELECT seat, actor, seq "
            + $"FROM actor_events WHERE seat = ?1 AND actor LIKE ?2 LIMIT {RowsMax})",
            seat, topic is { } number ? ReadActorPattern(session, number) : "%") > 0;

        bool DeleteKeys(string table) => session.Change(
            $"DELETE FROM {table} WHERE (seat, topic, key) IN (SELECT seat, topic, key "
            + $"FROM {table} WHERE seat = ?1 AND topic BETWEEN ?2 AND ?3 LIMIT {RowsMax})",
            seat, first, last) > 0;
    }

    /// <summary>The shared rows go last, because that replaces the pattern of the actors.</summary>
    private static void DeleteNext(SqlSession session, long topic)
    {
        var shared = (ISharedSession)session;
        shared.LimitIdleTime();
        shared.Lock(SharedLock.Revision, topic);
        var seat = session.Rows(
                "SELECT seat FROM leftovers WHERE topic = ?1 ORDER BY seat DESC LIMIT 1", topic)
            .Select(row => (long?)row.GetInt64(0)).SingleOrDefault();
        var hasMore = seat switch
        {
            null => false,
            AllSeats => DeleteShared(session, topic),
            { } one => DeleteBulk(session, one, topic),
        };
        if (seat is not null && !hasMore)
        {
            session.Run("DELETE FROM leftovers WHERE topic = ?1 AND seat = ?2", topic, seat);
        }
    }

    private static bool DeleteShared(SqlSession session, long topic)
    {
        var position = FollowedTopics.ReadVersion(session, topic).Position;
        if (SqlLeftTopics.DeleteNext(session, new(session, topic) { Position = position }))
        {
            return true;
        }

        Array.ForEach(
            SharedTables, table => session.Run($"DELETE FROM {table} WHERE topic = ?1", topic));
        return false;
    }
}
