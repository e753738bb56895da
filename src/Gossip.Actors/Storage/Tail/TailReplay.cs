using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Gossip.Actors.Storage.Tail;

/// <summary>Writes commits of the tail to the tables. Call it in a transaction.</summary>
internal static class TailReplay
{
    /// <summary>
    /// Merges the commits that a crash or a backup has left in the tail. Returns false if some may
    /// be lost to damage. The tail holds nothing but entries, which peers can send again.
    /// </summary>
    /// <exception cref="FormatException">An intact commit does not fit the tables.</exception>
    public static bool Recover(SqliteSession session)
    {
        var (commits, topics) = (TailTable.Read(session), new SqlTopicCache(session));
        var isIntact = IsIntact(session, commits);
        List<TailCommit> readable = [.. commits.OfType<TailCommit>()];
        try
        {
            if (isIntact)
            {
                Apply(session, topics, readable);
            }
            else
            {
                readable.ForEach(commit => ApplyAfterDamage(session, topics, commit));
                var logs = readable
                    .SelectMany(commit => commit.Entries.Select(
                        entry => topics.Find(commit.Topic)!.Logs[entry.Header.Log].Number))
                    .ToHashSet();
                new SqliteRecount(session).LowerLogs(logs.Contains);
            }
        }
        catch (Exception e) when (IsRefusal(e))
        {
            // Only a repair may drop an intact commit, because it keeps the old file.
            throw Damaged();
        }

        new TailTable(session).Clear();
        return isIntact;
    }

    /// <summary>
    /// Merges the intact commits of a damaged store. The caller must then recount its logs.
    /// </summary>
    public static void Salvage(SqlSession session)
    {
        var topics = new SqlTopicCache(session);
        foreach (var commit in TailTable.Read(session).OfType<TailCommit>())
        {
            session.Run("SAVEPOINT salvage");
            try
            {
                ApplyAfterDamage(session, topics, commit);
            }
            catch (Exception e) when (IsRefusal(e))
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
        !commits.Contains(null) && ContinuesPositions(
            commits.OfType<TailCommit>(),
            topic => session.Scalar(
                "SELECT position FROM topics WHERE id = ?1", topic.Hash.ToArray()) as long?);

    /// <exception cref="FormatException">The tail is damaged.</exception>
    public static List<TailCommit> ReadIntact(SqlSession session) =>
        TailTable.Read(session).ConvertAll(commit => commit ?? throw Damaged());

    /// <exception cref="FormatException">A commit is missing or repeated.</exception>
    public static void Apply(
        SqlSession session, SqlTopicCache topics, IReadOnlyList<TailCommit> commits)
    {
        if (!ContinuesPositions(commits, topic => topics.Find(topic)?.Position))
        {
            throw Damaged();
        }

        new SqlCommit(session, topics).Append([.. commits.Select(commit => commit.ToCommit())]);
        var heads = commits.SelectMany(commit => commit.Entries).Reverse()
            .DistinctBy(entry => (entry.SignedHeader.Topic, entry.Header.Log));
        foreach (var head in heads)
        {
            var log = topics.Find(head.SignedHeader.Topic)!.Logs[head.Header.Log];
            session.Run(
                "UPDATE logs SET head = ?2, head_id = ?3, delivered = ?2, delivered_id = ?3 "
                + "WHERE number = ?1",
                log.Number, head.Header.Seq, head.Id.Hash.ToArray());
        }
    }

    private static bool ContinuesPositions(
        IEnumerable<TailCommit> commits, Func<TopicId, long?> findPosition) =>
        commits.GroupBy(commit => commit.Topic).All(topic =>
        {
            var last = findPosition(topic.Key);
            foreach (var commit in topic)
            {
                last = commit.Position == last + 1 ? last + commit.Entries.Length : null;
            }

            return last is not null;
        });

    /// <summary>Writes a commit whose predecessors may be lost, but not the heads of its logs.
    /// </summary>
    private static void ApplyAfterDamage(
        SqlSession session, SqlTopicCache topics, TailCommit commit)
    {
        if (topics.Find(commit.Topic) is { } topic && commit.Position > topic.Position + 1)
        {
            // Topic actors begin again: they would count twice what peers send again. A recount
            // cannot tell, if the lost entries were the last of their log.
            session.Run(
                "UPDATE topics SET taken_back = taken_back + 1 WHERE number = ?1", topic.Number);
        }

        new SqlCommit(session, topics).Apply(commit.ToCommit());
    }

    private static bool IsRefusal(Exception e) =>
        e is InvariantException or SqliteException { SqliteErrorCode: raw.SQLITE_CONSTRAINT };

    private static FormatException Damaged() => new("one of the newest commits is damaged");
}
