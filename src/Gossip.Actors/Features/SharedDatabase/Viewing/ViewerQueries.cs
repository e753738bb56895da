using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Viewing;

/// <summary>The queries by which a viewer finds what the seats have.</summary>
internal static class ViewerQueries
{
    /// <summary>Each write of a row gives it a new <c>xmin</c>, so no state has to be read.
    /// </summary>
    private const string Topics = $"""
        SELECT t.id, t.name, t.number,
            (SELECT coalesce(sum(hashtext(xmin::text)), 0) FROM consumer_groups
                WHERE topic = t.number),
            EXISTS(SELECT FROM topics own JOIN topics other USING (network, id)
                JOIN seat_topics j ON j.number = other.number
                WHERE own.number = t.number AND other.number <> t.number)
        FROM {SeatRows.Topics} t
        """;

    public static List<ViewedTopic> ReadTopics(SqlSession session) =>
    [
        .. session.Rows(Topics).Select(row => new ViewedTopic(
            new(new(SqlRowMapper.Id(row, 0).Hash), new(row.GetText(1))), row.GetInt64(2),
            row.GetInt64(3), row.GetBoolean(4))),
    ];

    public static SeatList ReadSeats(SqlSession session, ViewedDatabase database) =>
        PostgresSeatRegistry.List(
            session, database, database.Network,
            (long)session.Scalar("SELECT 'seats'::regclass::oid::bigint")!);

    /// <summary>Lists the nodes that some seat knows as cluster members.</summary>
    public static List<Did> ReadMembers(SqlSession session, string network) =>
    [
        .. session
            .Rows(
                "SELECT DISTINCT m.did FROM cluster_members m JOIN seats s ON s.id = m.seat "
                + "WHERE s.network = ?1 AND m.seen > 0",
                network)
            .Select(row => Did.FromKey(SqlRowMapper.Bytes(row, 0))),
    ];
}

/// <param name="Topic">The topic.</param>
/// <param name="Number">The number of the row that is shown.</param>
/// <param name="GroupsVersion">Changes whenever the state of one of its groups is stored.</param>
/// <param name="HasRegions">Whether other seats keep it in another row.</param>
internal sealed record ViewedTopic(
    TopicRef Topic, long Number, long GroupsVersion, bool HasRegions);
