namespace Gossip.Actors.Storage.Shared;

/// <summary>
/// Writes the commits to a shared store that take something away: trims, and revisions such as
/// closures, erasures and losses. Call its methods in a transaction.
/// </summary>
internal sealed class SharedRevisions(SqlSession session, SqlTopicCache topics, SqlCommit commits)
{
    private ISharedSession Shared => (ISharedSession)session;

    /// <summary>Lists the logs of which a commit only raises the floor.</summary>
    public static List<LogRecord> ListTrims(TopicCommit commit)
    {
        var trimmed = commit.Floors.Select(floor => floor.Log).Except(commit.Revised).ToHashSet();
        return trimmed.Count == 0 ? [] : [.. commit.Logs.Where(log => trimmed.Contains(log.Log))];
    }

    /// <summary>
    /// Raises floors, unless another node has done so. Appends wait only for the last statements,
    /// which travel together. Returns false if the topic has another revision.
    /// </summary>
    public bool TryTrim(TopicCommit commit, List<LogRecord> trims, TopicVersion known)
    {
        if (LockRevision(commit.Topic, known) is not { } topic)
        {
            return false;
        }

        if (trims.Count > SqlLogs.SingleReadsMax)
        {
            topic.Logs.ReadAll();
        }

        var deleted = trims.Where(record => record.FloorMax > topic.Logs[record.Log].FloorMax)
            .Select(record => (Record: record, Entries: Delete(topic, record))).ToList();
        if (deleted.Count == 0)
        {
            return true;
        }

        Shared.Lock(SharedLock.Append, topic.Number);
        session.Run(
            "UPDATE topics SET changes = changes + 1, reshaped = changes + 1 WHERE number = ?1",
            topic.Number);
        foreach (var (record, entries) in deleted)
        {
            var (log, gone) = (topic.Logs[record.Log], entries.Tally);
            SqlSegments.Account(session, topic.Number, log, record.FloorMax, entries);

            // An entry may have been appended since the others were deleted.
            session.Run(
                "UPDATE logs SET floor = ?2, floor_max = ?2, lost = ?3, entries = entries - ?4, "
                + "payloads = payloads - ?5, bytes = bytes - ?6, oldest = coalesce((SELECT time "
                + "FROM entries WHERE log = ?1 AND seq >= ?2 ORDER BY seq LIMIT 1), 0), "
                + "changed = (SELECT changes FROM topics WHERE number = ?7) WHERE number = ?1",
                log.Number, record.FloorMax, SqlRowMapper.Text(record.Lost), gone.Entries,
                gone.Payloads, gone.Bytes, topic.Number);
        }

        return true;
    }

    /// <summary>
    /// Writes a revision with its entries. Returns null if the topic has another revision, or if
    /// another node has changed one of the revised logs since this one followed.
    /// </summary>
    public AppendResult? TryRevise(TopicAppend append, TopicVersion known)
    {
        var commit = append.Commit;
        Shared.Lock(SharedLock.Revision, known.Number);
        Shared.Lock(SharedLock.Append, known.Number);
        if (LockRevision(commit.Topic, known) is not { } topic || HasChanged(topic, commit, known))
        {
            return null;
        }

        var before = FollowedTopics.ReadVersion(session, topic.Number);
        SkipMissed(topic, commit, known);

        // Another node may have stored an entry since its slot was looked up.
        var recorded = commit.Tombstones.Select(Erasure.Of).OfType<Erasure>()
            .ToLookup(erasure => erasure.IsPartial);
        commits.Apply(commit with
        {
            Logs = commit.Logs.RemoveAll(log => !commit.Revised.Contains(log.Log)),
            Entries = [],
            Placements = [],
            Keys = [],
            Ages = null,
            LastMissed = null,
            OwnIncarnation = null,
            Erased = [.. commit.Erased.Union(recorded[false])],
            PartlyErased = [.. commit.PartlyErased.Union(recorded[true])],
        });
        if (Shared.Append([append]) is not [{ } result])
        {
            return null;
        }

        result = result with
        {
            ChangesBefore = before.Changes,
            Changes = result.Changes + 1,
            Revision = TopicVersion.DrawRevision(),
        };
        Stamp(topic, commit, result);
        return result;
    }

    /// <summary>Returns the topic as it is now; null if it has another revision.</summary>
    private SqlTopic? LockRevision(TopicId id, TopicVersion known)
    {
        Shared.Lock(SharedLock.Revision, known.Number);
        topics.Forget(id);
        return FollowedTopics.ReadVersion(session, known.Number).Revision == known.Revision
            ? topics.Get(id, id)
            : null;
    }

    private DeletedEntries Delete(SqlTopic topic, LogRecord record)
    {
        var log = topic.Logs[record.Log];
        Invariant.Holds(record.FloorMax > log.FloorMax, "a trim of a shared log raises its floor");
        if (record.FloorMax > record.Head)
        {
            SqlDeletedHeads.Keep(session, log, record.FloorMax - 1);
        }

        return SqlSegments.Delete(session, topic.Number, log, record.FloorMax);
    }

    private bool HasChanged(SqlTopic topic, TopicCommit commit, TopicVersion known) =>
        !commit.Revised.IsEmpty && session
            .Rows(
                $"SELECT {SqlRowMapper.LogColumns} FROM logs WHERE topic = ?1 AND changed > ?2",
                topic.Number, known.Changes)
            .Select(row => SqlRowMapper.Log(row, 0)).Intersect(commit.Revised).Any();

    /// <summary>The commit has counted its empty positions from the last that it had followed.
    /// </summary>
    private void SkipMissed(SqlTopic topic, TopicCommit commit, TopicVersion known)
    {
        if (commit.LastMissed is { } last)
        {
            var skippedTo = SqlPositionGaps.Read(session, topic.Number).Last;
            var missed = Math.Max(1, last - Math.Max(known.Position, skippedTo));
            session.Run(
                "UPDATE topics SET position = ?2, forgotten_to = ?2 WHERE number = ?1",
                topic.Number, Math.Max(topic.Position, skippedTo) + missed);
        }
    }

    /// <summary>Records what the other nodes must find when they load the topic again.</summary>
    private void Stamp(SqlTopic topic, TopicCommit commit, AppendResult result)
    {
        session.Run(
            "UPDATE topics SET changes = ?2, revision = ?3 WHERE number = ?1",
            topic.Number, result.Changes, result.Revision);
        foreach (var (log, seq) in commit.Tombstones.Select(tombstone => tombstone.Dot))
        {
            session.Run(
                "UPDATE tombstones SET changed = ?3 WHERE log = ?1 AND seq = ?2",
                topic.Logs[log].Number, seq, result.Changes);
        }

        // The store does not record which log has implied another; see ImpliedLogs.Withdraw.
        if (commit.Logs.Any(log => log.ClosedAt is not null && commit.Revised.Contains(log.Log)))
        {
            session.Run(
                "UPDATE logs SET implied_at = 0 WHERE topic = ?1 AND implied_at > 0", topic.Number);
        }
    }
}
