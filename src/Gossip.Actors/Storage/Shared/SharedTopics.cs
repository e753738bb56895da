using Gossip.Actors.Platform;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Storage;

/// <summary>Records which topics of a shared store a seat has. Call it in a transaction.</summary>
internal static class SharedTopics
{
    /// <summary>The tables in which a seat has rows of its own for a topic.</summary>
    private static readonly string[] OwnTables =
        ["subscriptions", "consumer_groups", "keys", "recovered_keys"];

    /// <summary>Adds topics to a seat, and to the store. Returns those that the seat lacked.
    /// </summary>
    public static List<(TopicId Id, long Number)> Join(
        SqlSession session, SharedSeat seat, IEnumerable<TopicRef> topics)
    {
        // Two instances that added the same topics in different orders would deadlock.
        var keys = topics.OrderBy(topic => topic.Name.Value, StringComparer.Ordinal)
            .Select(topic => (topic.Name, Key: KeyOf(seat, topic))).ToList();
        List<long> created = [];
        foreach (var (list, values) in SqlRowLists.Of(keys.Select(topic => (object?[])
            [.. topic.Key, topic.Name.Value, RandomSource.NextBytes(8), TopicVersion.DrawRevision()])))
        {
            var rows = session.Rows(
                $"INSERT INTO topics(network, scope, id, name, history, revision) VALUES {list} "
                + "ON CONFLICT DO NOTHING RETURNING number",
                values);
            created.AddRange(rows.Select(row => row.GetInt64(0)));
        }

        if (created.Count > 0 && SharedRun.ReadGap(session) is > 0 and var high)
        {
            SqlPositionGaps.AddToNewTopics(session, created, high);
        }

        List<(TopicId, long)> joined = [];
        foreach (var (list, values) in SqlRowLists.Of(keys.Select(topic => topic.Key)))
        {
            var rows = session.Rows(
                $"INSERT INTO seat_topics(seat, id, name, number) SELECT {SeatRows.Value}id, name, "
                + $"number FROM topics WHERE (network, scope, id) IN (VALUES {list}) "
                + "ON CONFLICT DO NOTHING RETURNING id, number",
                values);
            joined.AddRange(
                rows.Select(row => (new TopicId(SqlRowMapper.Id(row, 0).Hash), row.GetInt64(1))));
        }

        SeatSubscriptions.Plan(session, seat.Id, joined.Select(topic => topic.Item2))
            .ForEach(change => change());
        return joined;
    }

    /// <summary>Deletes the seat's own rows of a topic. The entries stay for the other seats.
    /// </summary>
    public static void Leave(SqlSession session, long topic) => Array.ForEach(
        OwnTables, table => session.Run($"DELETE FROM {table} WHERE {SeatRows.And}topic = ?1", topic));

    private static object?[] KeyOf(SharedSeat seat, TopicRef topic)
    {
        var scope = seat.RegionOf(topic.Name) switch
        {
            null => FormattableString.Invariant($"seat {seat.Id}"),
            "" => "",
            var region => $"region {region}",
        };
        return [seat.Network, scope, topic.Id.Hash.ToArray()];
    }
}
