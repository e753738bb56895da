namespace Gossip.Actors.Storage.Shared;

/// <summary>
/// Protects a shared store against lost commits. A restart of the server cannot be told from a
/// failover or a restore, so the first instance that finds another run gives up every position and
/// every log that the lost commits may have used. No instance writes before it has done this check.
/// </summary>
internal sealed class SharedRun(SqlSession session, TimeProvider time)
{
    private volatile bool _hasLostEntries;

    /// <summary>Identifies the run that this instance has entered last.</summary>
    public string? Mark { get; private set; }

    /// <summary>Whether this instance has followed entries that the store has lost. Thread-safe.
    /// </summary>
    public bool HasLostEntries => _hasLostEntries;

    /// <summary>How far this instance has followed its topics; null while the store is opened.
    /// </summary>
    public FollowedTopics? Followed { private get; set; }

    /// <summary>Returns the end of the last gap, or 0 if there was none.</summary>
    public static long ReadGap(SqlSession session) => (long)session.Scalar("SELECT gap FROM run")!;

    /// <exception cref="StoreException">The instance has lost its seat.</exception>
    public void Enter()
    {
        var shared = (ISharedSession)session;
        var mark = shared.ReadRunMark();
        if (mark == Mark)
        {
            return;
        }

        if (!IsRecorded(mark))
        {
            session.Transact(() => Begin(shared, mark));
        }

        var followed = Followed?.All ?? [];
        _hasLostEntries |= IsAnyLost(followed.ToDictionary(t => t.Number, t => t.Position));
        Mark = !_hasLostEntries ? mark : throw new StoreException(
            StoreFault.Io,
            "The shared database has lost messages that this instance has read, as in a failover "
            + "or a restore. Restart the instance.")
        {
            IsPermanent = true,
        };
    }

    private bool IsRecorded(string mark) => mark.Equals(session.Scalar("SELECT mark FROM run"));

    private void Begin(ISharedSession shared, string mark)
    {
        shared.LimitIdleTime();
        shared.Lock(SharedLock.Run, 0);
        if (IsRecorded(mark))
        {
            return;
        }

        var used = (long)session.Scalar("SELECT coalesce(max(position), 0) FROM topics")!;
        var high = SqlPositionGaps.HighAfter(Math.Max(used, ReadGap(session)), time.GetUtcNow());
        SqlPositionGaps.AddToAllTopics(session, high);
        session.Run(
            "UPDATE topics SET changes = changes + 1, revision = ?1", TopicVersion.DrawRevision());
        session.Run(
            "UPDATE seat_topics SET own_incarnation = NULL WHERE own_incarnation IS NOT NULL");
        session.Run("UPDATE run SET mark = ?1, gap = ?2", mark, high);
    }

    private bool IsAnyLost(Dictionary<long, long> positions) => positions.Count > 0 && session
        .Rows(
            $"SELECT topic, low, high FROM position_gaps WHERE {SeatRows.InTopicAnd}true")
        .Any(gap => positions.GetValueOrDefault(gap.GetInt64(0)) is var position
            && position > gap.GetInt64(1) && position < gap.GetInt64(2));
}
