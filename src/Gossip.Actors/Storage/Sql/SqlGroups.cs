using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Storage;

/// <summary>Reads and writes the table of <see cref="IGroupStore"/>.</summary>
internal static class SqlGroups
{
    public static ImmutableArray<(GroupId Group, byte[] State)> Read(SqlSession session) =>
    [
        .. session
            .Rows(
                "SELECT topics.id, consumer_groups.name, state FROM consumer_groups "
                + "JOIN topics ON topics.number = consumer_groups.topic")
            .Select(row => (
                new GroupId(new(Hash.Read(SqlRowMapper.Bytes(row, 0))), row.GetString(1)),
                SqlRowMapper.Bytes(row, 2))),
    ];

    public static void Write(SqlSession session, SqlTopic topic, string name, byte[] state) =>
        session.Run(
            "INSERT INTO consumer_groups(topic, name, state) VALUES(?1, ?2, ?3) "
            + "ON CONFLICT(topic, name) DO UPDATE SET state = excluded.state",
            topic.Number, name, state);
}
