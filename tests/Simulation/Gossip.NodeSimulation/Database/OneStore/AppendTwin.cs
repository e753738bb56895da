using Gossip.Actors.Features.SharedDatabase.Postgres;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Shared;
using Gossip.Actors.Storage.Sql;

namespace Gossip.NodeSimulation;

/// <summary>
/// Does in SQLite what <see cref="AppendFunction"/> does in PostgreSQL. <c>AppendTwinTests</c>
/// compares the two.
/// </summary>
internal sealed class AppendTwin(SqlSession session, TopicAppend append, long seat, long now)
{
    private readonly List<Step> _steps = [];

    /// <summary>Call it in a transaction. It writes nothing if it returns null.</summary>
    public AppendResult? Run()
    {
        var topic = FollowedTopics.ReadVersion(session, append.Topic);
        var used = Math.Max(
            topic.Position,
            session.Scalar("SELECT max(high) FROM position_gaps WHERE topic = ?1", append.Topic)
                as long? ?? 0);
        if (topic.Revision != (append.Revision ?? topic.Revision) || !TryPlan(used))
        {
            return null;
        }

        _steps.ForEach(Write);
        WriteIds();
        WriteKeys();
        foreach (var (index, log) in append.Logs.Index())
        {
            WriteLog(log, _steps.FindAll(step => step.Asked.Log == index), topic.Changes + 1);
        }

        var placed = _steps.Count(step => step.IsPlaced);
        var position = placed > 0 ? used + placed : topic.Position;
        var changes = topic.Changes + (_steps.Exists(step => step.IsChange) ? 1 : 0);
        if (changes != topic.Changes)
        {
            session.Run(
                "UPDATE topics SET changes = ?2, position = ?3, reshaped = coalesce(?4, reshaped) "
                + "WHERE number = ?1",
                append.Topic, changes, position,
                _steps.Exists(step => step is { IsNew: true, IsPlaced: false }) ? changes : null);
        }

        var reported = _steps.Where(step => step.Placing == Placing.Reported);
        return new(
            topic.Changes, changes, topic.Revision, position, placed,
            [.. reported.Select(step => step.Position ?? 0)]);
    }

    private bool TryPlan(long used)
    {
        foreach (var asked in append.Steps)
        {
            var (log, seq, entry) = (append.Logs[asked.Log].Number, asked.Dot.Seq, asked.Entry);
            var (floor, end) = session
                .Rows("SELECT floor, closed_at FROM logs WHERE number = ?1", log)
                .Select(row => (row.GetInt64(0), row.GetValue(1) as long? ?? long.MaxValue))
                .Single();
            var near = session
                .Rows(
                    "SELECT seq, position, id, prev FROM entries "
                    + "WHERE log = ?1 AND seq BETWEEN ?2 AND ?3",
                    log, seq - 1, Math.Min(seq + 1, end - 1))
                .Select(row => (
                    Seq: row.GetInt64(0), Position: row.GetValue(1) as long?,
                    Id: SqlRowMapper.Id(row, 2), Prev: SqlRowMapper.Id(row, 3)))
                .ToList();
            var differs = entry is not null && near.Exists(other =>
                other.Seq < seq ? other.Id != entry.Header.Prev
                : (other.Seq == seq ? other.Id : other.Prev) != entry.Id);
            var isStored = near.Exists(other => other.Seq == seq);
            var isNew = !isStored && seq >= floor;
            if (differs || seq >= end || (isNew && entry is null))
            {
                return false;
            }

            var position = near.Find(other => other.Seq == seq).Position;
            var isPlaced =
                asked.Placing != Placing.None && (isNew || (isStored && !(position > 0)));
            var placing = isPlaced && position < 0 ? Placing.Late : asked.Placing;
            _steps.Add(new(asked, log, isNew, isPlaced, placing, isPlaced ? ++used : position));
        }

        return true;
    }

    private void Write(Step step)
    {
        if (step is { IsNew: true, Asked.Entry: { } entry })
        {
            session.Run(
                "INSERT INTO entries(topic, log, seq, position, id, prev, size, payload_count, "
                + "time, arrival, header, signature, payloads, checksum) "
                + "VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14)",
                append.Topic, step.Log, step.Seq, step.Position, entry.Id.Hash.ToArray(),
                entry.Header.Prev.Hash.ToArray(), entry.Size, entry.MessageCount, entry.Header.Time,
                now, entry.SignedHeader.HeaderBytes, entry.SignedHeader.Signature,
                entry.PayloadList, SqlRowMapper.Checksum(entry));
        }
        else if (step.IsPlaced)
        {
            session.Run(
                "UPDATE entries SET position = ?3 WHERE log = ?1 AND seq = ?2",
                step.Log, step.Seq, step.Position);
        }

        if (step is { IsPlaced: true, Placing: Placing.Late })
        {
            session.Run("INSERT INTO late VALUES(?1, ?2)", append.Topic, step.Position);
        }
    }

    private void WriteIds()
    {
        foreach (var (hash, content, receipt, time) in IdentifiedMessage.In(append.Commit))
        {
            if (Find(receipt.Dot) is { IsNew: true } step)
            {
                session.Run(
                    "INSERT INTO message_ids(log, seq, item, hash, content, id, position, time) "
                    + "VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8) ON CONFLICT DO NOTHING",
                    step.Log, step.Seq, receipt.Index, SqlMessageIds.BytesOf(hash),
                    SqlMessageIds.BytesOf(content), receipt.Entry.Hash.ToArray(),
                    step.Position ?? 0, time);
            }
        }
    }

    private void WriteKeys()
    {
        foreach (var (key, publish) in append.Commit.Keys)
        {
            var step = Find(publish.Dot);
            session.Run(
                "INSERT OR REPLACE INTO keys(seat, topic, key, log, seq, first, count, id, "
                + "position, content, time) VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11)",
                seat, append.Topic, key.Value, step.Log, step.Seq, publish.First, publish.Count,
                step.Asked.Entry!.Id.Hash.ToArray(), step.Position ?? 0, publish.Content?.ToArray(),
                publish.Content is null ? null : append.Commit.Arrived);
        }
    }

    private void WriteLog(AppendedLog log, List<Step> steps, long change)
    {
        var (number, record) = log;
        session.Run(
            "UPDATE logs SET implied_at = ?2 WHERE number = ?1 AND implied_at < ?2",
            number, record.ImpliedAt);
        if (!steps.Exists(step => step.IsChange))
        {
            return;
        }

        session.Run(
            "UPDATE logs SET changed = ?2, head = greatest(head, ?3), "
            + "head_id = CASE WHEN ?3 > head THEN ?4 ELSE head_id END, "
            + "delivered = greatest(delivered, ?5), "
            + "delivered_id = CASE WHEN ?5 > delivered THEN ?6 ELSE delivered_id END, "
            + "oldest = CASE WHEN entries > 0 THEN oldest ELSE 0 END WHERE number = ?1",
            number, change, record.Head, record.HeadId.Hash.ToArray(), record.Delivered,
            record.DeliveredId.Hash.ToArray());
        foreach (var entry in steps.Where(step => step.IsNew).Select(step => step.Asked.Entry!))
        {
            session.Run(
                "INSERT INTO segments(log, number, entries, bytes, newest, latest) "
                + "VALUES(?1, ?2, 1, ?3, ?4, ?5) ON CONFLICT(log, number) DO UPDATE "
                + "SET entries = entries + 1, bytes = bytes + ?3, newest = greatest(newest, ?4), "
                + "latest = greatest(latest, ?5)",
                number, entry.Header.Seq / Header.FullClockEvery, entry.Size, now,
                entry.Header.Time);
            session.Run(
                "UPDATE logs SET entries = entries + 1, payloads = payloads + ?2, "
                + "bytes = bytes + ?3, newest = greatest(newest, ?4), "
                + "oldest = CASE WHEN entries > 0 THEN least(oldest, ?4) ELSE ?4 END "
                + "WHERE number = ?1",
                number, entry.MessageCount, entry.Size, entry.Header.Time);
        }
    }

    private Step Find(Dot dot) => _steps.Single(step => step.Asked.Dot == dot);

    private sealed record Step(
        AppendStep Asked, long Log, bool IsNew, bool IsPlaced, Placing Placing, long? Position)
    {
        public long Seq => Asked.Dot.Seq;

        public bool IsChange => IsNew || IsPlaced;
    }
}
