using System.Collections.Immutable;
using System.Data.Common;

namespace Gossip.Actors.Storage.Sql;

/// <summary>Reads and writes consumers' positions and names in the tables.</summary>
internal static class SqlConsumers
{
    public const string ActorPrefix = "actor:";

    private const string Query =
        "SELECT name, position, payloads FROM subscriptions "
        + $"WHERE {SeatRows.And}topic = {SqlQueries.TopicNumber}";

    private static readonly HotRow Position =
        HotRow.Upsert("subscriptions", ["topic", "name"], "position", "payloads");

    public static ImmutableArray<ConsumerOffset> Read(SqlSession session, TopicId topic) =>
        [.. session.Rows($"{Query} ORDER BY name", topic.Hash.ToArray()).Select(Of)];

    public static ConsumerOffset? Find(SqlSession session, TopicId topic, string name) => session
        .Rows($"{Query} AND name = ?2", topic.Hash.ToArray(), name)
        .Select(Of)
        .SingleOrDefault();

    public static void Write(SqlSession session, SqlTopic topic, ConsumerOffset reader) =>
        Position.Write(session, topic.Number, reader.Name, reader.Position, reader.Payloads);

    public static void Remove(SqlSession session, IEnumerable<TopicId> topics, string name)
    {
        var rows = topics.Select(topic => new object?[] { topic.Hash.ToArray() });
        foreach (var (list, ids) in SqlRowLists.Of(rows))
        {
            session.Run(
                $"DELETE FROM subscriptions WHERE {SeatRows.And}topic IN "
                + $"(SELECT number FROM {SeatRows.Topics} WHERE {SeatRows.And}id IN ({list})) "
                + $"AND name = ?{ids.Length + 1}",
                [.. ids, name]);
        }
    }

    /// <summary>Counts later entries; one by one only up to the last that was removed.</summary>
    public static long CountAfter(SqlSession session, TopicId topic, long position) =>
        (long)(session.Scalar(
            "SELECT position - greatest(?2, forgotten_to) "
            + $"- {SqlPositionGaps.Count("greatest(?2, forgotten_to)", "position")} "
            + "+ (SELECT count(*) FROM entries WHERE topic = topics.number "
            + "AND entries.position > ?2 AND entries.position <= forgotten_to) "
            + "- (SELECT count(*) FROM entries WHERE topic = topics.number "
            + $"AND entries.position < -greatest(?2, forgotten_to)) FROM {SqlQueries.OfTopic}",
            topic.Hash.ToArray(), position) ?? throw CommitValidator.TopicUnknown(topic));

    /// <summary>
    /// Counts the positions that were skipped, or whose entries a closure withdrew. Where retention
    /// removed nothing, returns the length of the range.
    /// </summary>
    public static long CountTakenBack(
        SqlSession session, TopicId topic, long after, long last) => (long)session.Scalar(
            "SELECT CASE WHEN forgotten_to <= ?2 THEN ?3 - ?2 ELSE (SELECT count(*) FROM entries "
            + "WHERE topic = topics.number AND entries.position BETWEEN -?3 AND -?2 - 1) "
            + $"+ {SqlPositionGaps.Count("?2", "?3")} END FROM {SqlQueries.OfTopic}",
            topic.Hash.ToArray(), after, last)!;

    public static DeliveryHistory History(SqlSession session, TopicId topic) => session
        .Rows(
            "SELECT history, taken_back, forgotten, forgotten_to, "
            + "(SELECT coalesce(string_agg(name, ','), '') FROM former_actors "
            + $"WHERE topic = topics.number) FROM {SqlQueries.OfTopic}",
            topic.Hash.ToArray())
        .Select(row => new DeliveryHistory(
            Convert.ToHexString(SqlRowMapper.Bytes(row, 0)),
            row.GetInt64(1), row.GetInt64(2), row.GetInt64(3), row.GetString(4)))
        .SingleOrDefault() ?? throw CommitValidator.TopicUnknown(topic);

    /// <summary>Reads the names of topic actors; see <see cref="WriteActorName"/>.</summary>
    public static (string Name, string Traits)[] ActorNames(SqlSession session) =>
    [
        .. session.Rows($"SELECT key, value FROM meta WHERE {session.KeyStartsWith(ActorPrefix)}")
            .Select(row => (row.GetText(0)[ActorPrefix.Length..], row.GetText(1))),
    ];

    /// <summary>Records that a topic actor has stored something. Null removes the record.</summary>
    public static void WriteActorName(SqlSession session, string name, string? traits)
    {
        if (traits is not null)
        {
            session.SetMeta(ActorPrefix + name, traits);
        }
        else
        {
            session.DeleteMeta(ActorPrefix + name);
        }
    }

    private static ConsumerOffset Of(DbDataReader row) =>
        new(row.GetText(0), row.GetInt64(1)) { Payloads = row.GetInt32(2) };
}
