namespace Gossip.Actors.Storage.Shared;

/// <summary>
/// Takes topics from the seats of a shared store. An application asks for that by marking the
/// topic in all its seats. A seat that refuses, or joins the topic anew, ends the request. Call the
/// methods that write in a transaction.
/// </summary>
internal static class SharedLeaving
{
    /// <summary>The small tables in which a seat has rows of its own for a topic.</summary>
    public static readonly string[] OwnTables =
        ["subscriptions", "consumer_groups", "retention_terms"];

    /// <summary>The small tables in which it has rows for the topic's actors.</summary>
    public static readonly string[] ActorTables = ["actor_snapshots", "actor_progress"];

    /// <summary>Begins the keys in <c>meta</c> that keep offers from bringing a topic back.
    /// </summary>
    private const string LeftPrefix = "has-left:";

    /// <summary>The rows of the application ?2 for the topic ?3 in the network ?1.</summary>
    private const string OfApplication =
        "application = ?2 AND number IN (SELECT number FROM topics WHERE network = ?1 AND id = ?3)";

    /// <summary>Begins or ends the request to leave a topic.</summary>
    public static void SetRequest(SqlSession session, SharedSeat own, TopicId topic, bool isLeaving)
    {
        ((ISharedSession)session).Lock(SharedLock.Members, 0);
        session.Run(
            $"UPDATE seat_topics SET is_leaving = ?4 WHERE {OfApplication}",
            own.Network, own.Application, topic.Hash.ToArray(), isLeaving ? 1L : 0L);
    }

    /// <summary>Lists the topics that the application is leaving.</summary>
    public static List<TopicRef> ReadRequests(SqlSession session, SharedSeat own) =>
    [
        .. session
            .Rows(
                "SELECT DISTINCT j.id, j.name FROM seat_topics j "
                + "JOIN topics t ON t.number = j.number "
                + "WHERE j.is_leaving = 1 AND t.network = ?1 AND j.application = ?2",
                own.Network, own.Application)
            .Select(row => new TopicRef(new(SqlRowMapper.Id(row, 0).Hash), new(row.GetText(1)))),
    ];

    /// <summary>Lists the seats of the application that have a topic.</summary>
    public static List<(long Seat, bool IsLeaving)> ReadHolders(
        SqlSession session, SharedSeat own, TopicId topic) =>
    [
        .. session
            .Rows(
                $"SELECT seat, is_leaving FROM seat_topics WHERE {OfApplication}",
                own.Network, own.Application, topic.Hash.ToArray())
            .Select(row => (row.GetInt64(0), row.GetInt64(1) != 0)),
    ];

    /// <summary>
    /// Removes a topic and its companions from a seat of the application in which no node runs.
    /// Returns false if the request has ended.
    /// </summary>
    public static bool FollowRequest(SqlSession session, SharedSeat own, long seat, TopicRef topic)
    {
        ((ISharedSession)session).Lock(SharedLock.Members, 0);
        if (!ReadHolders(session, own, topic.Id).TrueForAll(holder => holder.IsLeaving))
        {
            SetRequest(session, own, topic.Id, isLeaving: false);
            return false;
        }

        var companions = session
            .Rows(
                "SELECT name FROM seat_topics WHERE seat = ?1 AND name LIKE ?2",
                seat, $"%/{topic.Id}")
            .Select(row => TopicRef.Public(new(row.GetText(0))))
            .Where(companion => CompanionTopics.SourceOf(companion.Name) == topic.Id).ToList();
        companions.Append(topic).ToList().ForEach(each => Remove(session, seat, each));
        return true;
    }

    /// <summary>
    /// Takes a topic from a seat, and deletes what other seats could copy from it. It leaves the
    /// bulk to <see cref="SharedLeftovers"/>, including the entries if this was the last seat.
    /// </summary>
    public static void Remove(SqlSession session, long seat, TopicRef topic)
    {
        ((ISharedSession)session).Lock(SharedLock.Members, 0);
        if (session.Scalar(
            "SELECT number FROM seat_topics WHERE seat = ?1 AND id = ?2",
            seat, topic.Id.Hash.ToArray()) is not long number)
        {
            return;
        }

        session.Run("DELETE FROM seat_topics WHERE seat = ?1 AND number = ?2", seat, number);
        Array.ForEach(OwnTables, table =>
            session.Run($"DELETE FROM {table} WHERE seat = ?1 AND topic = ?2", seat, number));
        var actors = SharedLeftovers.ReadActorPattern(session, number);
        Array.ForEach(ActorTables, table =>
            session.Run($"DELETE FROM {table} WHERE seat = ?1 AND actor LIKE ?2", seat, actors));
        RemoveActorNames(session, seat, topic.Name);
        session.InsertNew("meta(seat, key) VALUES(?1, ?2)", [seat, LeftPrefix + topic.Name.Value]);
        SharedLeftovers.Add(session, number, seat);
    }

    /// <summary>Lists the topics that the session's seat has left, and not joined again.</summary>
    public static IEnumerable<TopicRef> ReadLeft(SqlSession session)
    {
        var left = session.Rows($"SELECT key FROM meta WHERE {session.KeyStartsWith(LeftPrefix)}")
            .Select(row => TopicRef.Public(new(row.GetText(0)[LeftPrefix.Length..]))).ToList();
        return left.Count == 0 ? [] : [.. left.Except(SqlQueries.Topics(session))];
    }

    private static void RemoveActorNames(SqlSession session, long seat, TopicName topic)
    {
        var prefix = SqlConsumers.ActorPrefix + topic.Value;
        var keys = session
            .Rows(
                $"SELECT key FROM meta WHERE seat = ?1 AND key LIKE '{SqlConsumers.ActorPrefix}%'",
                seat)
            .Select(row => row.GetText(0)).Where(key => key[..key.LastIndexOf('/')] == prefix);
        keys.ToList().ForEach(
            key => session.Run("DELETE FROM meta WHERE seat = ?1 AND key = ?2", seat, key));
    }
}
