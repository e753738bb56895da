using Gossip.Actors.Protocol;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Gossip.Actors.Storage;

/// <summary>Writes commits of the tail to the tables. Call it in a transaction.</summary>
internal static class TailReplay
{
    /// <summary>Merges the commits that a crash or a backup has left in the tail.</summary>
    /// <exception cref="FormatException">The tail is damaged.</exception>
    public static void Recover(SqlSession session)
    {
        if (ReadIntact(session) is [_, ..] commits)
        {
            Apply(session, new(session), commits);
            new TailTable(session).Clear();
        }
    }

    /// <summary>
    /// Merges the intact commits of a damaged store. The caller must then recount its logs.
    /// </summary>
    public static void Salvage(SqlSession session)
    {
        var topics = new SqlTopicCache(session);
        var tables = new SqlCommit(session, topics);
        foreach (var commit in TailTable.Read(session).OfType<TailCommit>())
        {
            session.Run("SAVEPOINT salvage");
            try
            {
                tables.Apply(commit.ToCommit());
            }
            catch (Exception e) when (e is InvariantException
                or SqliteException { SqliteErrorCode: raw.SQLITE_CONSTRAINT })
            {
                // Its topic is lost, or damage has brought back a commit that was merged.
                session.Run("ROLLBACK TO salvage");
                topics.ForgetAll();
            }

            session.Run("RELEASE salvage");
        }

        new TailTable(session).Clear();
    }

    /// <summary>Whether every commit is intact and continues the positions of its topic.</summary>
    public static bool IsIntact(SqlSession session, List<TailCommit?> commits) =>
        !commits.Contains(null) && commits.GroupBy(commit => commit!.Topic).All(topic =>
        {
            var last = session.Scalar(
                "SELECT position FROM topics WHERE id = ?1", topic.Key.Hash.ToArray()) as long?;
            foreach (var commit in topic)
            {
                last = commit!.Position == last + 1 ? last + commit.Entries.Length : null;
            }

            return last is not null;
        });

    /// <exception cref="FormatException">The tail is damaged.</exception>
    public static List<TailCommit> ReadIntact(SqlSession session) =>
        TailTable.Read(session).ConvertAll(commit => commit ?? throw Damaged());

    /// <exception cref="FormatException">A commit is missing or repeated.</exception>
    public static void Apply(
        SqlSession session, SqlTopicCache topics, IReadOnlyList<TailCommit> commits)
    {
        var tables = new SqlCommit(session, topics);
        var heads = new Dictionary<SqlLog, Entry>();
        foreach (var commit in commits)
        {
            if (topics.Find(commit.Topic) is not { } topic || commit.Position != topic.Position + 1)
            {
                throw Damaged();
            }

            tables.Apply(commit.ToCommit());
            foreach (var entry in commit.Entries)
            {
                heads[topic.Logs[entry.Header.Log]] = entry;
            }
        }

        foreach (var (log, head) in heads)
        {
            session.Run(
                "UPDATE logs SET head = ?2, head_id = ?3, delivered = ?2, delivered_id = ?3 "
                + "WHERE number = ?1",
                log.Number, head.Header.Seq, head.Id.Hash.ToArray());
        }
    }

    private static FormatException Damaged() => new("one of the newest commits is damaged");
}
