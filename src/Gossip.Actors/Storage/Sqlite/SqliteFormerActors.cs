using System.Data.Common;
using System.Globalization;

namespace Gossip.Actors.Storage.Sqlite;

/// <summary>
/// Accesses the table <c>former_actors</c>, which holds the snapshots and skipped positions of the
/// topic actors of release 228347b. That release had no other database than SQLite.
/// </summary>
internal static class SqliteFormerActors
{
    private const string OfActor = $"topic = {SqlQueries.TopicNumber} AND name = ?2";

    /// <summary>
    /// The entries after the snapshot are counted, because that release did not record which
    /// positions retention removed.
    /// </summary>
    private const string SnapshotQuery = $"""
        SELECT a.position, snapshot, a.taken_back <> t.taken_back,
            t.forgotten > 0 AND t.position - a.position > (
                SELECT count(*) FROM entries e WHERE e.topic = a.topic AND e.position > a.position)
                + (SELECT coalesce(sum(high - low), 0) FROM position_gaps
                    WHERE topic = a.topic AND high < t.position)
        FROM (SELECT * FROM former_actors WHERE {OfActor} AND snapshot IS NOT NULL) a
        JOIN topics t ON t.number = a.topic
        """;

    /// <summary>Reads what is stored for an actor; null if there is nothing.</summary>
    public static FormerActor? Find(
        SqlSession session, TopicId topic, string name, bool withSnapshot)
    {
        object[] key = [topic.Hash.ToArray(), name];
        if (session.Scalar($"SELECT skipped FROM former_actors WHERE {OfActor}", key)
            is not string skipped)
        {
            return null;
        }

        return new(
            [
                .. skipped.Split(',', StringSplitOptions.RemoveEmptyEntries)
                    .Select(position => long.Parse(position, CultureInfo.InvariantCulture)),
            ],
            withSnapshot
                ? session.Rows(SnapshotQuery, key).Select(SnapshotOf).SingleOrDefault()
                : null);
    }

    /// <summary>Deletes an actor's snapshot, and keeps its skipped positions.</summary>
    public static void DiscardSnapshot(SqlSession session, TopicId topic, string name) =>
        session.Run(
            $"UPDATE former_actors SET snapshot = NULL WHERE {OfActor}",
            topic.Hash.ToArray(), name);

    private static FormerSnapshot SnapshotOf(DbDataReader row) => new(
        row.GetInt64(0),
        SqlRowMapper.Bytes(row, 1),
        row.GetBoolean(2) ? "it may include entries that are no longer valid"
        : row.GetBoolean(3) ? "retention has removed entries that came after it"
        : null);
}
