using System.Collections.Immutable;

namespace Gossip.Actors.Storage.Sql;

/// <summary>Reads and writes <see cref="TopicRecord.Unconfirmed"/>.</summary>
internal static class SqlUnconfirmedKeys
{
    public static ImmutableArray<Did> Read(SqlSession session, long topic) =>
    [
        .. session.Rows("SELECT did FROM unconfirmed_keys WHERE topic = ?1", topic)
            .Select(row => Did.FromKey(SqlRowMapper.Bytes(row, 0))),
    ];

    public static void Replace(SqlSession session, long topic, ImmutableArray<Did> keys)
    {
        session.Run("DELETE FROM unconfirmed_keys WHERE topic = ?1", topic);
        foreach (var key in keys)
        {
            session.Run(
                "INSERT INTO unconfirmed_keys(topic, did) VALUES(?1, ?2)",
                topic, key.Key.ToArray());
        }
    }
}
