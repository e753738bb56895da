namespace Gossip.Actors.Storage.Shared;

/// <summary>
/// The states of consumer groups that operators have changed without an instance. They are the rows
/// of a seat that does not exist, so instances merge them like any other, and never overwrite them.
/// </summary>
internal static class SharedDecisions
{
    /// <summary>Selects a text that every decision replaces; null before the first.</summary>
    public const string Mark = $"(SELECT value FROM meta WHERE seat = {Seat} AND key = '{Key}')";

    /// <summary>The ids of real seats begin at 1.</summary>
    private const string Seat = "0";

    private const string Key = "decision";

    /// <summary>Lists those of the session's topics in which there are decisions.</summary>
    public static List<TopicId> ReadTopics(SqlSession session) =>
    [
        .. session
            .Rows(
                $"SELECT j.id FROM {SeatRows.Topics} j WHERE {SeatRows.And}EXISTS("
                + $"SELECT 1 FROM consumer_groups g WHERE g.topic = j.number AND g.seat = {Seat})")
            .Select(row => new TopicId(SqlRowMapper.Id(row, 0).Hash)),
    ];

    /// <summary>Call it in a transaction, with the lock <see cref="SharedLock.Members"/>.</summary>
    public static void Write(SqlSession session, GroupId group, byte[] state)
    {
        session.Run(
            "INSERT INTO consumer_groups(topic, seat, name, state) "
            + $"VALUES({SqlQueries.TopicNumber}, {Seat}, ?2, ?3) "
            + "ON CONFLICT(topic, seat, name) DO UPDATE SET state = excluded.state",
            group.Topic.Hash.ToArray(), group.Name, state);
        session.Run(
            $"INSERT INTO meta(seat, key, value) VALUES({Seat}, '{Key}', ?1) "
            + "ON CONFLICT(seat, key) DO UPDATE SET value = excluded.value",
            EpochFile.Draw());
        session.Flush();
    }

    /// <summary>Call it in a transaction. Its lock waits for a decision that is being stored.
    /// </summary>
    public static void Remove(SqlSession session, GroupId group, Predicate<byte[]> isOutdated)
    {
        ((ISharedSession)session).Lock(SharedLock.Members, 0);
        var row = $"FROM consumer_groups WHERE topic = {SqlQueries.TopicNumber} AND seat = {Seat} "
            + "AND name = ?2";
        object?[] key = [group.Topic.Hash.ToArray(), group.Name];
        if (session.Scalar($"SELECT state {row}", key) is byte[] state && isOutdated(state))
        {
            session.Run($"DELETE {row}", key);
        }
    }
}
