using System.Collections.Immutable;

namespace Gossip.Actors.Storage.Sql;

/// <summary>Reads and writes the table of <see cref="IGroupStore"/>.</summary>
internal static class SqlGroups
{
    private static readonly HotRow State =
        HotRow.Upsert("consumer_groups", ["topic", "name"], "state");

    /// <summary>Leaves out topics that were left, whose rows may not be deleted yet.</summary>
    public static ImmutableArray<(GroupId Group, byte[] State)> Read(SqlSession session)
    {
        var left = SqlLeftTopics.Ids(session);
        return
        [
            .. session
                .Rows(
                    "SELECT topics.id, consumer_groups.name, state FROM consumer_groups "
                    + "JOIN topics ON topics.number = consumer_groups.topic "
                    + $"WHERE {SeatRows.And}true")
                .Select(row => (
                    Id: new GroupId(new(Hash.Read(SqlRowMapper.Bytes(row, 0))), row.GetText(1)),
                    State: SqlRowMapper.Bytes(row, 2)))
                .Where(group => !left.Contains(group.Id.Topic)),
        ];
    }

    /// <summary>Reads what the other seats of a shared store have for some topics of this one.
    /// </summary>
    public static List<(GroupId Group, byte[] State, long Seat)> ReadOfOtherSeats(
        SqlSession session, long seat, IEnumerable<TopicId> topics) =>
    [
        .. from ids in SqlRowLists.Of(topics.Select(id => new object?[] { id.Hash.ToArray() }))
           from row in session.Rows(
               $"SELECT t.id, g.name, g.state, g.seat FROM {SeatRows.Topics} t "
               + "JOIN consumer_groups g ON g.topic = t.number AND g.seat <> t.seat "
               + $"WHERE t.id IN ({ids.List}) AND t.seat = ?{ids.Values.Length + 1}",
               [.. ids.Values, seat])
           let id = new GroupId(new(SqlRowMapper.Id(row, 0).Hash), row.GetText(1))
           select (id, SqlRowMapper.Bytes(row, 2), row.GetInt64(3)),
    ];

    public static void Write(SqlSession session, SqlTopic topic, string name, byte[] state) =>
        State.Write(session, topic.Number, name, state);

    public static void Remove(SqlSession session, SqlTopic topic, string name) => session.Run(
        $"DELETE FROM consumer_groups WHERE {SeatRows.And}topic = ?1 AND name = ?2",
        topic.Number, name);
}
