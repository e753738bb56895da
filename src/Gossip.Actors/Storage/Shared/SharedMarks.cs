using System.Data.Common;

namespace Gossip.Actors.Storage.Shared;

/// <summary>The table of the <see cref="TopicMarks"/> that all seats share.</summary>
internal static class SharedMarks
{
    public const string Definition = """
        CREATE TABLE topic_marks(
            topic bigint NOT NULL, name text COLLATE "C" NOT NULL, position bigint NOT NULL,
            payloads integer NOT NULL DEFAULT 0, PRIMARY KEY(topic, name));
        """;

    private const string OfTopic = $"FROM topic_marks WHERE topic = {SqlQueries.TopicNumber}";

    private const string Query = $"SELECT name, position, payloads {OfTopic}";

    public static List<ConsumerOffset> Read(SqlSession session, TopicId topic) =>
        [.. session.Rows(Query, topic.Hash.ToArray()).Select(Of)];

    public static ConsumerOffset? Find(SqlSession session, TopicId topic, string name) => session
        .Rows($"{Query} AND name = ?2", topic.Hash.ToArray(), name).Select(Of).SingleOrDefault();

    public static void Write(SqlSession session, long topic, ConsumerOffset mark) => session.Run(
        "INSERT INTO topic_marks(topic, name, position, payloads) VALUES(?1, ?2, ?3, ?4) "
        + "ON CONFLICT(topic, name) DO UPDATE SET position = ?3, payloads = ?4",
        topic, mark.Name, mark.Position, mark.Payloads);

    public static void Remove(SqlSession session, TopicId topic, string name) =>
        session.Run($"DELETE {OfTopic} AND name = ?2", topic.Hash.ToArray(), name);

    /// <summary>Reads a row that begins with a name, a position and a number of payloads.</summary>
    public static ConsumerOffset Of(DbDataReader row) =>
        new(row.GetText(0), row.GetInt64(1)) { Payloads = row.GetInt32(2) };
}
