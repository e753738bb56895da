using Gossip.Actors.Protocol;

namespace Gossip.Actors.Storage;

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

    /// <summary>Records the application of a seat.</summary>
    public static void Enroll(SqlSession session, long seat, string network, string application) =>
        session.InsertNew(
            "meta(seat, key, value) VALUES(?1, ?2, ?3)", [seat, Key, $"{network}\n{application}"]);

    /// <summary>Copies all that another seat has further, when a seat is opened.</summary>
    public static void Start(SqlSession session)
    {
        var shared = (ISharedSession)session;
        var own = shared.Seat;
        session.Transact(() => Enroll(session, own.Id, own.Network, own.Application));

        // One snapshot, because a seat that is starting too replaces its events and its state.
        List<Action> changes;
        session.Begin(writes: false);
        try
        {
            var topics = session
                .Rows($"SELECT number FROM {SeatRows.Topics} WHERE {SeatRows.And}true")
                .Select(row => row.GetInt64(0)).ToList();
            changes = Plan(session, own.Id, topics, actorSuffix: "");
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
    public static void Copy(SqlSession session, long own, long topic)
    {
        var history =
            (byte[])session.Scalar("SELECT history FROM topics WHERE number = ?1", topic)!;
        Plan(session, own, [topic], $"/{Convert.ToHexString(history)}").ForEach(change => change());
    }

    /// <summary>
    /// Whether a vacant seat of this application must be kept, because it has pending side effects,
    /// or something that the own seat would copy at its next start.
    /// </summary>
    public static bool IsNeeded(SqlSession session, Seat seat, long own) =>
        SeatEffects.ArePending(session, seat)
        || SeatSubscriptions.IsFurther(session, seat.Id, own)
        || SeatActors.IsFurther(session, seat.Id, own);

    private static List<Action> Plan(
        SqlSession session, long own, List<long> topics, string actorSuffix) =>
    [
        .. SeatSubscriptions.Plan(session, own, topics),
        .. SeatActors.Plan(session, own, actorSuffix),
    ];
}
