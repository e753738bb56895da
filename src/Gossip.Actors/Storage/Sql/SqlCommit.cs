namespace Gossip.Actors.Storage.Sql;

/// <summary>Writes a batch to the tables, inside the writer's transaction.</summary>
internal sealed class SqlCommit(SqlSession session, SqlTopicCache topics)
{
    private static readonly HotRow TopicPosition = HotRow.Update("topics", "position = ?2");

    private static readonly HotRow LogProgress = HotRow.Update(
        "logs",
        "floor = ?2, head = ?3, head_id = ?4, delivered = ?5, delivered_id = ?6, entries = ?7, "
        + "payloads = ?8, bytes = ?9, oldest = ?10, newest = ?11, lost = ?12, floor_max = ?13, "
        + "skipped = ?14, implied_at = ?15");

    public void Apply(TopicCommit commit)
    {
        var topic = topics.Get(commit.Topic, commit.Topic);
        CommitValidator.Check(commit, topic.Position);
        if (commit.Logs.Length > SqlLogs.SingleReadsMax)
        {
            topic.Logs.ReadAll();
        }

        foreach (var record in commit.Logs)
        {
            var log = LogOf(topic, record.Log);
            Close(topic, log, record);
            if (record.FloorMax > log.FloorMax)
            {
                if (record.FloorMax > record.Head)
                {
                    SqlDeletedHeads.Keep(session, log, record.FloorMax - 1);
                }

                SqlSegments.Trim(session, topic.Number, log, record.FloorMax);
            }
        }

        WriteEntries(topic, commit);
        AddToSegments([commit]);

        foreach (var policy in commit.Policies)
        {
            session.Run(
                "INSERT INTO policies(topic, id, header, signature, payloads) "
                + "VALUES(?1, ?2, ?3, ?4, ?5) ON CONFLICT DO NOTHING",
                topic.Number, policy.Id.Hash.ToArray(),
                policy.SignedHeader.HeaderBytes, policy.SignedHeader.Signature, policy.PayloadList);
        }

        foreach (var head in commit.DeletedHeads)
        {
            SqlDeletedHeads.Write(session, LogOf(topic, head.Header.Log), head);
        }

        Erase(topic, commit);
        WriteLogs(topic, commit);
        WriteTopic(topic, commit);
    }

    /// <summary>
    /// Writes batches that only append entries. The rows that all of them change are written once.
    /// </summary>
    public void Append(IReadOnlyList<TopicCommit> commits)
    {
        var (changedTopics, changedLogs) = (new HashSet<SqlTopic>(), new HashSet<SqlLog>());
        foreach (var commit in commits)
        {
            var topic = topics.Get(commit.Topic, commit.Topic);
            CommitValidator.Check(commit, topic.Position);
            WriteEntries(topic, commit);
            topic.Position = commit.Placements[^1].Position;
            changedTopics.Add(topic);
            changedLogs.UnionWith(commit.Entries.Select(entry => topic.Logs[entry.Header.Log]));
        }

        AddToSegments(commits);
        foreach (var log in changedLogs)
        {
            WriteTally(log);
        }

        foreach (var topic in changedTopics)
        {
            TopicPosition.Write(session, topic.Number, topic.Position);
        }
    }

    public static void WriteIncarnation(SqlSession session, long topic, ulong own) => session.Run(
        $"UPDATE {SeatRows.Topics} SET own_incarnation = ?2 WHERE {SeatRows.And}number = ?1",
        topic, unchecked((long)own));

    private void WriteEntries(SqlTopic topic, TopicCommit commit)
    {
        var placed = commit.Placements.ToDictionary(p => p.Dot, p => p.Position);
        foreach (var entry in commit.Entries)
        {
            var log = LogOf(topic, entry.Header.Log);
            long? position = placed.Remove(entry.Dot, out var given) ? given : null;
            Insert(topic, log, entry, position, commit.Arrived);
        }

        SqlEntryAges.Add(session, commit, log => LogOf(topic, log).Number);

        foreach (var (dot, position) in placed)
        {
            Place(topic, dot, position);
        }

        foreach (var late in commit.Placements.Where(p => p.IsLate))
        {
            MarkLate(topic, late.Position);
        }

        SqlPublishKeys.Write(session, topic.Number, commit, log => LogOf(topic, log).Number);
        SqlMessageIds.Write(session, commit, log => LogOf(topic, log).Number);
    }

    private void AddToSegments(IEnumerable<TopicCommit> commits) => SqlSegments.Add(
        session, commits, (topic, log) => LogOf(topics.Get(topic, topic), log).Number);

    /// <summary>
    /// Moves the end of a log. Entries from there on are disputed: kept, but no longer
    /// delivered. Their positions are negated, to tell them from entries that retention removed.
    /// </summary>
    private void Close(SqlTopic topic, SqlLog log, LogRecord record)
    {
        CommitValidator.CheckClosure(record, log.ClosedAt, log.PolicyEnd);
        log.PolicyEnd = record.PolicyEnd;
        if (record.ClosedAt == log.ClosedAt)
        {
            return;
        }

        var formerEnd = log.ClosedAt ?? long.MaxValue;
        log.ClosedAt = record.ClosedAt;
        if (record.ClosedAt is null)
        {
            WriteClosure(log, record);
        }

        var end = record.ClosedAt ?? long.MaxValue;
        var takenBack = session.Change(
            "UPDATE entries SET position = -position WHERE log = ?1 AND seq >= ?2 "
            + "AND position > 0",
            log.Number, end);
        if (takenBack > 0)
        {
            session.Run(
                "UPDATE topics SET taken_back = taken_back + 1 WHERE number = ?1", topic.Number);
        }

        log.Tally = SqlSegments.TallyAfterMove(session, log, formerEnd, end);
    }

    private void Insert(
        SqlTopic topic, SqlLog log, Entry entry, long? position, long arrival)
    {
        var header = entry.Header;
        var isDisputed = log.IsDisputed(header.Seq);
        var isInFile = !entry.IsErased
            && session.Files?.TryAdd(log.Number, header.Seq, entry.PayloadList.Span) == true;
        session.Run(
            "INSERT INTO entries(topic, log, seq, position, id, prev, size, payload_count, time, "
            + "arrival, header, signature, payloads, checksum) "
            + "VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14)",
            topic.Number, log.Number, header.Seq, isDisputed ? -position : position,
            entry.Id.Hash.ToArray(), header.Prev.Hash.ToArray(), entry.Size, entry.MessageCount,
            header.Time, arrival, entry.SignedHeader.HeaderBytes, entry.SignedHeader.Signature,
            isInFile ? ReadOnlyMemory<byte>.Empty : entry.PayloadList,
            SqlRowMapper.Checksum(entry));
        if (!isDisputed)
        {
            log.Tally = log.Tally.Add(entry);
        }
    }

    private void Erase(SqlTopic topic, TopicCommit commit)
    {
        if (commit.Erasures.Any(erasure => erasure.IsPartial)
            || commit.Tombstones.Concat(commit.Restored).Any(entry => entry.IsPartlyErased))
        {
            session.MarkPartlyErased();
        }

        foreach (var erasure in commit.Erasures)
        {
            SqlErasures.Keep(session, topic.Number, erasure);
        }

        foreach (var erasure in commit.ErasuresDropped)
        {
            SqlErasures.Drop(session, topic.Number, erasure);
        }

        foreach (var tombstone in commit.Tombstones)
        {
            SqlTombstones.Write(session, LogOf(topic, tombstone.Dot.Log), tombstone);
        }

        foreach (var entry in commit.Restored)
        {
            var log = LogOf(topic, entry.Dot.Log);
            SqlErasures.Undo(session, log, entry);
            WriteTally(log);
        }

        if (!commit.Restored.IsEmpty)
        {
            session.Run(
                "UPDATE topics SET taken_back = taken_back + 1 WHERE number = ?1", topic.Number);
        }

        foreach (var erasure in commit.Erased.Concat(commit.PartlyErased))
        {
            if (topic.Logs.Find(erasure.Dot.Log) is { } log
                && SqlErasures.Apply(session, log, erasure))
            {
                WriteTally(log);
            }
        }
    }

    private void Place(SqlTopic topic, Dot dot, long position)
    {
        var log = topic.Logs.Find(dot.Log);
        if (!Update("position IS NULL"))
        {
            // The entry was withdrawn, and its log has been reopened.
            var isPlaced = Update("position < 0");
            Invariant.Holds(isPlaced, $"{dot} is placed but not stored, or placed twice.");
            MarkLate(topic, position);
        }

        bool Update(string condition) => log is not null && session.Change(
            $"UPDATE entries SET position = ?1 WHERE log = ?2 AND seq = ?3 AND {condition}",
            log.IsDisputed(dot.Seq) ? -position : position, log.Number, dot.Seq) == 1;
    }

    private void MarkLate(SqlTopic topic, long position) => session.Run(
        "INSERT INTO late(topic, position) VALUES(?1, ?2) ON CONFLICT DO NOTHING",
        topic.Number, position);

    private SqlLog LogOf(SqlTopic topic, LogId id)
    {
        if (topic.Logs.Find(id) is not { } log)
        {
            var number = session.RowId(
                $"INSERT INTO logs(topic, {SqlRowMapper.LogColumns}) VALUES(?1, ?2, ?3, ?4, ?5)",
                [topic.Number, .. SqlRowMapper.Key(id)]);
            topic.Logs.Add(id, log = new(number));
        }

        return log;
    }

    private void WriteLogs(SqlTopic topic, TopicCommit commit)
    {
        var unrecorded = commit.Entries.Select(e => e.Header.Log).ToHashSet();
        foreach (var record in commit.Logs)
        {
            unrecorded.Remove(record.Log);
            var log = topic.Logs[record.Log];
            LogProgress.Write(
                session,
                log.Number, record.Floor, record.Head, record.HeadId.Hash.ToArray(),
                record.Delivered, record.DeliveredId.Hash.ToArray(), log.Tally.Entries,
                log.Tally.Payloads, log.Tally.Bytes, log.Tally.Oldest, log.Tally.Newest,
                SqlRowMapper.Text(record.Lost), record.FloorMax, SqlRowMapper.Text(record.Skipped),
                record.ImpliedAt);
            if (record.ClosedAt is not null)
            {
                WriteClosure(log, record);
            }
        }

        foreach (var id in unrecorded)
        {
            WriteTally(topic.Logs[id]);
        }
    }

    private void WriteTally(SqlLog log) => session.Run(
        "UPDATE logs SET entries = ?2, payloads = ?3, bytes = ?4, oldest = ?5, newest = ?6 "
        + "WHERE number = ?1",
        log.Number,
        log.Tally.Entries,
        log.Tally.Payloads,
        log.Tally.Bytes,
        log.Tally.Oldest,
        log.Tally.Newest);

    private void WriteClosure(SqlLog log, LogRecord record)
    {
        var proof = record.Closure?.Proof;
        session.Run(
            "UPDATE logs SET closed_at = ?2, policy_end = ?3, proof_first = ?4, "
            + "proof_first_signature = ?5, proof_second = ?6, proof_second_signature = ?7 "
            + "WHERE number = ?1",
            log.Number, record.ClosedAt,
            record.PolicyEnd == long.MaxValue ? null : record.PolicyEnd,
            proof?.First.HeaderBytes, proof?.First.Signature,
            proof?.Second.HeaderBytes, proof?.Second.Signature);
    }

    private void WriteTopic(SqlTopic topic, TopicCommit commit)
    {
        if (commit.LastMissed is { } missed)
        {
            topic.Position = missed;
            session.Run(
                "UPDATE topics SET position = ?2, forgotten_to = ?2 WHERE number = ?1",
                topic.Number, missed);
        }

        if (!commit.Placements.IsEmpty)
        {
            topic.Position = commit.Placements[^1].Position;
            TopicPosition.Write(session, topic.Number, topic.Position);
        }

        if (commit.PositionGap is { } gap)
        {
            SqlPositionGaps.AddToTopic(session, topic.Number, gap);
        }

        if (commit.Unconfirmed is { } keys)
        {
            SqlUnconfirmedKeys.Replace(session, topic.Number, keys);
        }

        if (commit.OwnIncarnation is { } own)
        {
            WriteIncarnation(session, topic.Number, own);
        }
    }
}
