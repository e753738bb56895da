using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Storage;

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
                    + "JOIN topics ON topics.number = consumer_groups.topic")
                .Select(row => (
                    Id: new GroupId(new(Hash.Read(SqlRowMapper.Bytes(row, 0))), row.GetText(1)),
                    State: SqlRowMapper.Bytes(row, 2)))
                .Where(group => !left.Contains(group.Id.Topic)),
        ];
    }

    public static void Write(SqlSession session, SqlTopic topic, string name, byte[] state) =>
        State.Write(session, topic.Number, name, state);

    public static void Remove(SqlSession session, SqlTopic topic, string name) => session.Run(
        "DELETE FROM consumer_groups WHERE topic = ?1 AND name = ?2", topic.Number, name);
}
