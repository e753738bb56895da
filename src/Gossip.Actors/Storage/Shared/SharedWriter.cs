namespace Gossip.Actors.Storage.Shared;

/// <summary>
/// Writes commits to the tables that all seats share, and then follows their topics. Only the
/// thread of the <see cref="SqlWriter"/> uses it. See docs/internals/one-store.md.
/// </summary>
internal sealed class SharedWriter
{
    /// <summary>Each number of topics is another prepared statement, and each topic takes a lock.
    /// </summary>
    private const int TopicsPerAppendMax = 16;

    private readonly ISqlDatabase _database;
    private readonly SqlSession _session;
    private readonly ISharedSession _shared;
    private readonly SqlTopicCache _topics;
    private readonly SharedRevisions _revisions;

    public SharedWriter(
        ISqlDatabase database, SqlSession session, SqlTopicCache topics, SqlCommit commit)
    {
        (_database, _session, _topics) = (database, session, topics);
        _shared = (ISharedSession)session;
        _revisions = new(session, topics, commit);
        Followed = new(session, topics);
    }

    public FollowedTopics Followed { get; }

    /// <summary>Gives each request its news or its failure.</summary>
    public void Exchange(IReadOnlyList<IRequest> requests)
    {
        var group = requests.Select(request => new Progress(request)).ToList();
        try
        {
            group.ForEach(Prepare);
            var appends = group
                .Where(each => each is { IsOpen: true, Append: not null, Result: null })
                .OrderBy(each => each.Append!.Topic);
            foreach (var some in appends.Chunk(TopicsPerAppendMax))
            {
                Append(some);
            }

            group.FindAll(each => each.IsOpen).ForEach(Follow);
        }
        catch (Exception e)
        {
            var failure = _database.Map(e);
            group.FindAll(each => each.IsOpen).ForEach(each => each.Abort(failure));
        }
    }

    /// <summary>Does all that needs a transaction, which a steady append does not.</summary>
    private void Prepare(Progress progress)
    {
        var commit = progress.Commit;
        try
        {
            _topics.Advance(commit.Topic, commit.Topic, progress.Request.Generation);
            if (!commit.OnlyFollows && !TryWrite(progress))
            {
                progress.Request.News = StoreNews.Refused;
            }
        }
        catch (Exception e) when (_database.IsOfOneBatch(e) || _database.IsKnownRollback(e))
        {
            // A wait for the lock of one topic must not fail the others.
            progress.Abort(_database.Map(e));
        }
    }

    private bool TryWrite(Progress progress)
    {
        var commit = progress.Commit;
        var known = Followed[commit.Topic];
        if (!TryAddRows(commit))
        {
            return false;
        }

        var trims = SharedRevisions.ListTrims(commit);
        if (trims.Count > 0 && !TryTransact(() => _revisions.TryTrim(commit, trims, known)))
        {
            return false;
        }

        progress.HasWritten = trims.Count > 0 || commit.IsRevision;
        if (commit is { Entries: [], Placements: [], IsRevision: false })
        {
            return true;
        }

        var topic = _topics.Get(commit.Topic, commit.Topic);
        var append = progress.Append =
            TopicAppend.Of(commit, topic, known.Revision, _shared.Seat.Did);
        if (!commit.IsRevision)
        {
            return true;
        }

        AppendResult? result = null;
        if (!TryTransact(() => (result = _revisions.TryRevise(append, known)) is not null, commit))
        {
            return false;
        }

        progress.Result = result;
        Followed.NoteRevision(commit.Topic, result!.Revision);
        return true;
    }

    /// <summary>Writes what does no harm if the commit is then refused.</summary>
    private bool TryAddRows(TopicCommit commit)
    {
        var topic = _topics.Get(commit.Topic, commit.Topic);
        var named = commit.Logs.Select(record => record.Log)
            .Concat(commit.Tombstones.Select(tombstone => tombstone.Dot.Log))
            .Concat(commit.DeletedHeads.Select(head => head.Header.Log));
        var added = FindMissing(topic, named);
        return (added.Count == 0 && commit is { OwnIncarnation: null, Ages: null })
            || TryTransact(AddRows);

        bool AddRows()
        {
            added.ForEach(log => _session.InsertNew(
                $"logs(topic, {SqlRowMapper.LogColumns}) VALUES(?1, ?2, ?3, ?4, ?5)",
                [topic.Number, .. SqlRowMapper.Key(log)]));
            FindMissing(topic, added);
            SqlEntryAges.Add(_session, commit, log => topic.Logs[log].Number);
            if (commit.OwnIncarnation is { } own)
            {
                SqlCommit.WriteIncarnation(_session, topic.Number, own);
            }

            return true;
        }
    }

    /// <summary>Reads the rows of logs, and returns those without one, in their order.</summary>
    private static List<LogId> FindMissing(SqlTopic topic, IEnumerable<LogId> logs)
    {
        var unknown = logs.Where(log => !topic.Logs.Knows(log)).Distinct().Order().ToList();
        if (unknown.Count > SqlLogs.SingleReadsMax)
        {
            topic.Logs.ReadAll();
            return unknown.FindAll(log => !topic.Logs.Knows(log));
        }

        return unknown.FindAll(log => topic.Logs.Find(log) is null);
    }

    /// <summary>
    /// Returns false if the work is refused, or if the server has ended the session, as it does
    /// when this instance stalls. The commit is then repeated after a reload, which reports an
    /// outage.
    /// </summary>
    /// <param name="work">Returns false to roll back.</param>
    /// <param name="written">The commit, if the work writes its entries and so cannot be repeated.
    /// </param>
    private bool TryTransact(Func<bool> work, TopicCommit? written = null)
    {
        var (isEnding, isCommitted) = (false, false);
        try
        {
            _session.Begin(writes: true);
            _shared.LimitIdleTime();
            if (work())
            {
                isEnding = true;
                _session.Commit();
                isCommitted = true;
            }
        }
        catch (Exception e) when (isEnding && written is not null && !_database.IsKnownRollback(e))
        {
            throw StoreException.Uncertain(_database.Name, e);
        }
        catch (Exception e) when (!_shared.IsConnected && _database.Map(e) is StoreException)
        {
            // Nothing of the commit was written.
        }
        finally
        {
            if (!isCommitted)
            {
                // The cache may have the numbers of rows that were not added after all.
                _session.Rollback();
                _topics.ForgetAll();
            }
        }

        return isCommitted;
    }

    private void Append(Progress[] some)
    {
        var results = _shared.Append(Array.ConvertAll(some, each => each.Append!));
        foreach (var (each, result) in some.Zip(results))
        {
            each.Result = result;
            each.Request.News = result is null ? StoreNews.Refused : null;
        }
    }

    private void Follow(Progress progress)
    {
        // The entries of a commit are known only if all of them have got their positions from it.
        var placed = progress.Commit.Placements.Length;
        var known = progress.Result?.Placed == placed ? placed : 0;
        var news = Followed.Follow(progress.Commit.Topic, progress.Result, known);
        progress.End(news);
    }

    /// <summary>A commit that waits for the writer.</summary>
    internal interface IRequest
    {
        TopicCommit? Commit { get; }

        long Generation { get; }

        StoreNews? News { get; set; }

        Exception? Failure { get; set; }
    }

    private sealed class Progress(IRequest request)
    {
        public IRequest Request => request;

        public TopicCommit Commit => request.Commit!;

        public bool IsOpen => request is { News: null, Failure: null };

        /// <summary>Whether it has trimmed or revised.</summary>
        public bool HasWritten { get; set; }

        public TopicAppend? Append { get; set; }

        /// <summary>Is set once the append is durable.</summary>
        public AppendResult? Result { get; set; }

        public void End(StoreNews news) => request.News = news with
        {
            HasWritten = HasWritten || Result?.Changes != Result?.ChangesBefore,
            Positions = Result?.ListPositions(Append!) ?? [],
        };

        /// <summary>A commit that is durable succeeds, even if its topic cannot be followed.
        /// </summary>
        public void Abort(Exception failure)
        {
            if (Result is null)
            {
                request.Failure = failure;
            }
            else
            {
                End(new() { MustReload = true });
            }
        }
    }
}
