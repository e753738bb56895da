using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Registry;

/// <summary>
/// Keeps the key of a deleted seat while a shared store has entries by it, and deletes the seat's
/// own rows. The key is recorded before the seat is deleted, so it can also be that of a seat which
/// is still listed.
/// </summary>
internal static class FormerSeats
{
    /// <summary>The small tables with a column <c>seat</c>.</summary>
    private static readonly string[] SeatTables =
    [
        .. SharedLeaving.OwnTables, .. SharedLeaving.ActorTables, "exclusions", "cluster_members",
        "meta",
    ];

    /// <summary>Whether an application loses nothing if a vacant seat is replaced by its own.
    /// </summary>
    public static bool CanDelete(SqlSession session, Seat seat, long own) => session.Scalar(
        "SELECT 1 FROM seat_topics j WHERE seat = ?1 AND NOT EXISTS("
        + "SELECT 1 FROM seat_topics own WHERE own.seat = ?2 AND own.number = j.number) LIMIT 1",
        seat.Id, own) is null && !IsNeeded(session, seat, own);

    /// <summary>
    /// Whether a vacant seat of this application must be kept, because it has pending side effects,
    /// or something that the own seat would copy at its next start.
    /// </summary>
    public static bool IsNeeded(SqlSession session, Seat seat, long own) =>
        SeatEffects.ArePending(session, seat)
        || SeatSubscriptions.IsFurther(session, seat.Id, own)
        || SeatActors.IsFurther(session, seat.Id, own);

    /// <summary>Lists the topics in which a seat has the progress of a group.</summary>
    public static List<TopicId> ReadTopicsWithGroups(SqlSession session, long seat) =>
    [
        .. session
            .Rows(
                "SELECT id FROM seat_topics j WHERE seat = ?1 AND EXISTS("
                + "SELECT 1 FROM consumer_groups g WHERE g.topic = j.number AND g.seat = j.seat)",
                seat)
            .Select(row => new TopicId(SqlRowMapper.Id(row, 0).Hash)),
    ];

    /// <param name="session">The writer's connection.</param>
    /// <param name="seat">The seat that is about to be deleted.</param>
    /// <param name="key">Its key as the list has it, which may be encrypted.</param>
    public static void Keep(SqlSession session, Seat seat, string key) => session.InsertNew(
        "former_seats(seat, network, did, private_key) VALUES(?1, ?2, ?3, ?4)",
        [seat.Id, ((ISharedSession)session).Seat.Network, seat.Did.Key.ToArray(), key]);

    public static List<(long Seat, Did Did, bool HasRows)> Read(
        SqlSession session, string network) =>
    [
        .. session.Rows("SELECT seat, did, has_rows FROM former_seats WHERE network = ?1", network)
            .Select(row =>
                (row.GetInt64(0), Did.FromKey(SqlRowMapper.Bytes(row, 1)), row.GetInt64(2) != 0)),
    ];

    public static string? FindKey(SqlSession session, string network, Did did) => session
        .Rows(
            "SELECT private_key FROM former_seats WHERE network = ?1 AND did = ?2",
            network, did.Key.ToArray())
        .Select(row => row.GetText(0)).FirstOrDefault();

    /// <summary>Deletes the next rows of a deleted seat; false when none are left.</summary>
    public static bool DeleteSome(SqlSession session, long seat)
    {
        ((ISharedSession)session).Lock(SharedLock.Members, 0);

        // A row that is being left can be the last, so SharedLeaving must remove it.
        session.Run("DELETE FROM seat_topics WHERE seat = ?1 AND is_leaving = 0", seat);
        Array.ForEach(
            SeatTables, table => session.Run($"DELETE FROM {table} WHERE seat = ?1", seat));
        if (SharedLeftovers.DeleteBulk(session, seat, topic: null))
        {
            return true;
        }

        session.Run("UPDATE former_seats SET has_rows = 0 WHERE seat = ?1", seat);
        return false;
    }

    /// <summary>Lists the deleted seats of which the store has neither entries nor message ids.
    /// </summary>
    public static List<long> ReadUnused(SqlSession session, string network) =>
    [
        .. session
            .Rows(
                "SELECT seat FROM former_seats WHERE network = ?1 AND has_rows = 0 AND did NOT IN ("
                + "SELECT author FROM logs "
                + "WHERE EXISTS(SELECT 1 FROM entries WHERE log = logs.number) "
                + "OR EXISTS(SELECT 1 FROM message_ids WHERE log = logs.number))",
                network)
            .Select(row => row.GetInt64(0)),
    ];

    public static void Forget(SqlSession session, long seat) =>
        session.Run("DELETE FROM former_seats WHERE seat = ?1", seat);
}
