namespace Gossip.Actors.Storage.Shared;

/// <summary>
/// Lets a seat continue the subscriptions and topic actors of its application, so that a deployment
/// repeats no old message. It copies before the topics are loaded, so nothing that it copies lies
/// beyond the position that the instance has followed.
/// </summary>
internal static class SeatConsumers
{
    /// <summary>A query for the seats of this seat's application, including itself.</summary>
    public const string Siblings = $"SELECT seat FROM meta WHERE key = '{Key}' AND value = "
        + $"(SELECT value FROM meta WHERE {SeatRows.And}key = '{Key}')";

    private const string Key = "application";

    /// <summary>The events of an actor are deleted in steps after its topic was left.</summary>
    private const string IsKept =
        $"number IN (SELECT number FROM seat_topics WHERE is_leaving = 0 AND seat IN ({Siblings})) "
        + $"AND number NOT IN (SELECT topic FROM leftovers WHERE seat IN ({Siblings}))";

    /// <summary>Records the application of a seat.</summary>
    public static void Enroll(SqlSession session, long seat, string network, string application) =>
        session.InsertNew(
            "meta(seat, key, value) VALUES(?1, ?2, ?3)", [seat, Key, $"{network}\n{application}"]);

    /// <summary>Copies all that another seat has further, when a seat is opened.</summary>
    public static void Start(SqlSession session)
    {
        var shared = (ISharedSession)session;
        var own = shared.Seat;
        session.Transact(() =>
        {
            Enroll(session, own.Id, own.Network, own.Application);
            CopyMembers(session, own, shared.ReadTime());
        });

        // One snapshot, because a seat that is starting too replaces its events and its state.
        List<Action> changes;
        session.Begin(writes: false);
        try
        {
            var topics = session
                .Rows($"SELECT number FROM {SeatRows.Topics} WHERE {SeatRows.And}true")
                .Select(row => row.GetInt64(0)).ToList();
            changes = Plan(session, own.Id, topics, ReadHistories(session, IsKept));
        }
        finally
        {
            session.Rollback();
        }

        if (changes.Count > 0)
        {
            session.Transact(() =>
            {
                shared.LimitIdleTime();
                changes.ForEach(change => change());
            });
        }
    }

    /// <summary>Copies the consumers of one topic. Call it in a transaction, before they run.
    /// </summary>
    public static void Copy(SqlSession session, long own, long topic) =>
        Plan(session, own, [topic], ReadHistories(session, "number = ?1", topic))
            .ForEach(change => change());

    /// <summary>
    /// Readers hide a retry only if its author is a known member. They begin before any peer has
    /// named the members, so the seat takes those that have logs from the seats of its network.
    /// </summary>
    private static void CopyMembers(SqlSession session, SharedSeat own, long now) => session.Run(
        "INSERT INTO cluster_members(seat, did, seen) "
        + $"SELECT {SeatRows.Value}did, least(max(seen), ?3) FROM cluster_members "
        + $"WHERE seat IN (SELECT seat FROM meta WHERE key = '{Key}' "
        + "AND substr(value, 1, length(?2)) = ?2) "
        + "AND did <> ?1 AND did IN (SELECT author FROM logs) GROUP BY did HAVING min(seen) > 0 "
        + "ON CONFLICT(seat, did) DO UPDATE SET seen = excluded.seen "
        + "WHERE cluster_members.seen < excluded.seen",
        own.Did.Key.ToArray(), $"{own.Network}\n", now);

    /// <summary>The persistence id of an actor ends with the history of its topic.</summary>
    private static HashSet<string> ReadHistories(
        SqlSession session, string condition, params object?[] values) =>
    [
        .. session.Rows($"SELECT history FROM topics WHERE {condition}", values)
            .Select(row => Convert.ToHexString(SqlRowMapper.Bytes(row, 0))),
    ];

    private static List<Action> Plan(
        SqlSession session, long own, List<long> topics, HashSet<string> histories) =>
    [
        .. SeatSubscriptions.Plan(session, own, topics),
        .. SeatActors.Plan(session, own, histories),
    ];
}
