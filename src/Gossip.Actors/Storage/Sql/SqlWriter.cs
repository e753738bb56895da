using System.Data.Common;
using System.Threading.Channels;

namespace Gossip.Actors.Storage.Sql;

/// <summary>
/// Commits batches. One thread owns the writing connection and takes everything that waits into one
/// transaction: a commit costs one flush of the disk, however many share it.
/// </summary>
internal sealed class SqlWriter
{
    /// <summary>
    /// Length of the queue, beyond which callers wait; also the most batches in a transaction.
    /// </summary>
    private const int WaitingMax = 1024;

    /// <summary>
    /// Size of one transaction: keeps the write-ahead log and the wait of its first caller small.
    /// </summary>
    private const long GroupBytesMax = 8 * 1024 * 1024;

    /// <summary>The wait before a failed merge or removal of erased payloads is retried.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    /// <summary>A caller in a loop commits again within this time, and so is not held up.</summary>
    private static readonly TimeSpan PauseBeforeMerge = TimeSpan.FromMilliseconds(1);

    private readonly Channel<Job> _jobs = Channel.CreateBounded<Job>(
        new BoundedChannelOptions(WaitingMax) { SingleReader = true });

    private readonly List<Job> _group = [];
    private readonly ISqlDatabase _database;
    private readonly SqlSession _session;
    private readonly FileWatch _watch;
    private readonly SqlTopicCache _topics;
    private readonly SqlCommit _commit;

    /// <summary>Null for PostgreSQL, whose log records changes and not whole pages.</summary>
    private readonly SqliteTail? _tail;

    private readonly IWorkLoop _loop;
    private StoreException? _lost;
    private bool _hasPaused;
    private volatile string? _fault;
    private volatile int _progress;

    public SqlWriter(ISqlDatabase database, SqlSession session, FileWatch watch)
    {
        (_database, _session, _watch) = (database, session, watch);
        _topics = new(session);
        _commit = new(session, _topics);
        Joins = new(this, session, _topics, _commit);
        _tail = session is SqliteSession sqlite ? new(sqlite, _topics, Tail) : null;
        Shared = session is ISharedSession ? new(database, session, _topics, _commit) : null;
        _loop = SystemServices.Current.StartLoop(RunNext);
    }

    /// <summary>The problem; null while writes can succeed.</summary>
    public string? Fault => _watch.Fault ?? _fault ?? _database.Fault ?? _session.Files?.Fault;

    /// <summary>Whether the jobs wait for a server, which can stay silent.</summary>
    public bool HasServer => _database is PostgresDatabase;

    /// <summary>Rises whenever jobs have ended, which tells a busy writer from a blocked one.
    /// </summary>
    public int Progress => _progress;

    public SqlJoins Joins { get; }

    /// <summary>Null unless other nodes write to the same tables.</summary>
    public SharedWriter? Shared { get; }

    /// <summary>The commits that are durable, but not in the tables yet.</summary>
    public TailView Tail { get; } = new();

    /// <summary>
    /// Runs each COMMIT of entries, which waits for the disk: to measure it, and for tests of
    /// failures that a sound disk cannot show.
    /// </summary>
    public Action<Action> Committing { get; set; } = commit => commit();

    /// <summary>
    /// Commits a batch. If it continues inline, the caller's code runs on the writer's thread
    /// afterwards, and must not block.
    /// </summary>
    public Task CommitAsync(
        TopicCommit commit, long generation, bool continuesInline, CancellationToken stop) =>
        DoAsync(new Job(continuesInline) { Commit = commit, Generation = generation }, stop);

    /// <inheritdoc cref="SharedStore.ExchangeAsync"/>
    public async Task<StoreNews> ExchangeAsync(TopicCommit commit, long generation)
    {
        var job = new Job(continuesInline: true) { Commit = commit, Generation = generation };
        await DoAsync(job, CancellationToken.None).ConfigureAwait(false);
        return job.News!;
    }

    /// <summary>
    /// Does work after all waiting jobs, on the writer's thread and connection. The tail is merged
    /// first, so the tables contain every commit.
    /// </summary>
    public Task DoAsync(Action<SqlSession, SqlTopicCache> work, CancellationToken stop) =>
        DoAsync(new Job { Work = work }, stop);

    /// <summary>As above, for a write that a caller relies on: it needs all files.</summary>
    public Task WriteAsync(Action<SqlSession, SqlTopicCache> work, CancellationToken stop) =>
        DoAsync(new Job { Work = WithFileChecks(work) }, stop);

    /// <summary>As above, for a write that is independent of the commits in the tail.</summary>
    public Task WriteBesideTailAsync(
        Action<SqlSession, SqlTopicCache> work, CancellationToken stop) =>
        DoAsync(new Job { Work = WithFileChecks(work), NeedsMerge = _ => false }, stop);

    /// <summary>Does work like <c>DoAsync</c>, and returns its result.</summary>
    public Task<T> WithAsync<T>(Func<SqlSession, SqlTopicCache, T> work, CancellationToken stop) =>
        WithAsync(work, needsMerge: _ => true, stop);

    /// <summary>As above, for work that depends on the tail only under a condition.</summary>
    public async Task<T> WithAsync<T>(
        Func<SqlSession, SqlTopicCache, T> work, Predicate<SqlSession> needsMerge,
        CancellationToken stop)
    {
        T result = default!;
        var job = new Job
        {
            Work = (session, topics) => result = work(session, topics),
            NeedsMerge = needsMerge,
        };
        await DoAsync(job, stop).ConfigureAwait(false);
        return result;
    }

    /// <summary>Loads a topic after all waiting commits, also if writes fail.</summary>
    public async Task<TopicRecord> LoadAsync(
        TopicRef topic, long generation, CancellationToken stop)
    {
        TopicRecord record = null!;
        var job = new Job
        {
            Work = (_, _) => Load(),
            Preview = Load,
            NeedsMerge = _ => Tail.MayHold(topic.Id),
        };
        await DoAsync(job, stop).ConfigureAwait(false);
        return record;

        void Load() =>
            record = Shared?.Followed.Load(topic, generation) ?? _topics.Load(topic, generation);
    }

    /// <summary>
    /// Merges the tail for a read. If that fails, runs the read in a
    /// <see cref="SqliteTail.Preview"/> and returns true.
    /// </summary>
    public async Task<bool> MergeOrPreviewAsync(Action<SqlSession> read, CancellationToken stop)
    {
        var hasRead = false;
        var job = new Job
        {
            Preview = () =>
            {
                read(_session);
                hasRead = true;
            },
        };
        await DoAsync(job, stop).ConfigureAwait(false);
        return hasRead;
    }

    /// <summary>Writes a random value, since SQLite writes only what changes.</summary>
    public Task TryWriteAsync(CancellationToken stop) =>
        DoAsync(new Job { Work = (_, _) => TryWrite(), NeedsMerge = _ => false }, stop);

    /// <summary>
    /// Finishes waiting jobs, then does the last work and closes the connection. The last work may
    /// fail, and is left out after a commit whose outcome is unknown and while a file is missing:
    /// the next opening then finds a store that was not closed.
    /// </summary>
    public async Task CloseAsync(Action<SqlSession> last)
    {
        _jobs.Writer.Complete();
        _loop.Wake();
        await _loop.Ended.ConfigureAwait(false);
        try
        {
            if (_lost is null)
            {
                // If it fails, the next opening repeats it.
                Merge();
            }

            if (_watch.Close() is null && _lost is null)
            {
                _session.Files?.Reclaim();
                last(_session);
            }
        }
        catch (Exception e)
            when (e is DbException or IOException or UnauthorizedAccessException)
        {
            _fault = _database.Map(e).Message;
        }

        _session.Dispose();
    }

    /// <summary>
    /// Queues a job and waits for its end. Cancelling ends only the wait for a place in the queue.
    /// </summary>
    private async Task DoAsync(Job job, CancellationToken stop)
    {
        try
        {
            stop.ThrowIfCancellationRequested();
            if (!_jobs.Writer.TryWrite(job))
            {
                await _jobs.Writer.WriteAsync(job, stop).ConfigureAwait(false);
            }
        }
        catch (ChannelClosedException)
        {
            throw StoreException.Closed(_database.Name);
        }

        _loop.Wake();
        await job.Done.ConfigureAwait(false);
    }

    private Action<SqlSession, SqlTopicCache> WithFileChecks(
        Action<SqlSession, SqlTopicCache> work) => (session, topics) =>
        {
            if (CheckFilesBefore() is { } refusal)
            {
                throw refusal;
            }

            work(session, topics);
            if (CheckFilesAfter() is { } failure)
            {
                throw failure;
            }
        };

    private void TryWrite()
    {
        if (_watch.CheckAll() is { } fault)
        {
            throw new StoreException(StoreFault.Io, fault);
        }

        if (Recover() is { } refusal)
        {
            throw refusal;
        }

        try
        {
            _session.Transact(() => _session.SetMeta("tried", EpochFile.Draw()));
            _fault = null;
        }
        catch (Exception e)
        {
            _fault = _database.Map(e).Message;
            throw;
        }
    }

    /// <summary>One step of the loop; see <see cref="SystemServices.StartLoop"/>.</summary>
    private TimeSpan? RunNext()
    {
        if (_jobs.Reader.Completion.IsCompleted)
        {
            return null;
        }

        // After a commit of unknown outcome, nobody knows which payloads count. After a file
        // was replaced, the payload files may belong to another store.
        var isReclaimed = _lost is not null
            || (_watch.Fault is null && _session.Files?.Reclaim() != false);
        long bytes = 0;
        while (_group.Count < WaitingMax && bytes < GroupBytesMax
            && _jobs.Reader.TryPeek(out var next) && next.Commit is { } commit)
        {
            _jobs.Reader.TryRead(out _);
            bytes += TailAdmission.SizeOf(commit);
            _group.Add(next);
        }

        if (_group.Count > 0)
        {
            Commit(_group, bytes);
            _group.Clear();
        }
        else if (!_jobs.Reader.TryPeek(out var job))
        {
            return _tail?.NeedsEarlyMerge == true ? MergeAfterPause()
                : isReclaimed ? Timeout.InfiniteTimeSpan
                : RetryInterval;
        }
        else if (job.Commit is null)
        {
            _jobs.Reader.TryRead(out _);
            Work(job);
        }

        _progress++;
        _hasPaused = false;
        return TimeSpan.Zero;
    }

    /// <summary>Merges the tail between two commits. After a failure, it tries again.</summary>
    private TimeSpan MergeAfterPause()
    {
        if (!_hasPaused)
        {
            _hasPaused = true;
            return PauseBeforeMerge;
        }

        return Merge() is null ? TimeSpan.Zero : RetryInterval;
    }

    private void Work(Job job)
    {
        try
        {
            if (!Tail.MayHold(topic: null) || job.NeedsMerge?.Invoke(_session) == false
                || Merge() is not { } failure)
            {
                job.Work?.Invoke(_session, _topics);
            }
            else if (job.Preview is { } read)
            {
                _tail!.Preview(read);
            }
            else
            {
                job.Failure = failure;
            }
        }
        catch (Exception e)
        {
            job.Failure = _database.Map(e);
        }

        job.End();
    }

    private void Commit(List<Job> group, long bytes)
    {
        var failure = Shared is null ? Write(() => Apply(group), Committing) : Exchange(group);
        if (failure is null && group is [var only] && bytes <= TailAdmission.BytesMax)
        {
            // Telling the caller and the peers of a small commit takes less than waking a thread.
            HandOff.RunWhileFree(static job => job.End(), only, () => !_jobs.Reader.TryPeek(out _));
            return;
        }

        foreach (var job in group)
        {
            job.Failure = failure ?? job.Failure;
            job.End();
        }
    }

    /// <summary>Each job gets its own failure. That of a mere follow is no fault of the writer.
    /// </summary>
    private Exception? Exchange(List<Job> group)
    {
        using var _ = CpuProfile.Measure(Stage.Store);
        var writes = group.FindAll(job => !job.Commit!.OnlyFollows);
        if (writes.Count == 0)
        {
            Shared!.Exchange(group);
            return null;
        }

        Committing(() => Shared!.Exchange(group));
        _fault = writes.Select(job => job.Failure).OfType<StoreException>()
            .FirstOrDefault(failure => !_database.IsOfOneBatch(failure))?.Message;
        return null;
    }

    /// <summary>Moves the tail to the tables. Returns why that failed; null if it did not.
    /// </summary>
    private Exception? Merge() =>
        Tail.MayHold(topic: null) ? Write(() => _tail!.Merge(), commit => commit()) : null;

    /// <summary>
    /// Writes in one transaction. Returns why none of it is durable; null when all is, except for
    /// batches that failed alone.
    /// </summary>
    private Exception? Write(Action work, Action<Action> committing)
    {
        using var _ = CpuProfile.Measure(Stage.Store);
        var failure =
            CheckFilesBefore() ?? Recover() ?? Transact(work, committing) ?? CheckFilesAfter();
        _fault = failure?.Message;
        if (failure is not null)
        {
            _topics.ForgetAll();
        }

        return failure;
    }

    private Exception? Transact(Action work, Action<Action> committing)
    {
        var isEnding = false;
        try
        {
            _session.Begin(writes: true);
            work();
            isEnding = true;
            committing(_session.Commit);
        }
        catch (Exception e)
        {
            var isRolledBack = TryRollback();
            var isUnknown = isEnding && !(isRolledBack && _database.IsKnownRollback(e));
            _tail?.OnFailed(isUnknown);
            return isUnknown
                ? _lost = StoreException.Uncertain(_database.Name, e)
                : _database.Map(e);
        }

        _tail?.OnCommitted();
        return null;
    }

    /// <summary>Adds batches to the tail while it takes them, and the rest to the tables.</summary>
    private void Apply(List<Job> group)
    {
        var taken = 0;
        while (_tail is not null && taken < group.Count && group[taken] is { Commit: { } commit }
            && _topics.TryAdvance(commit.Topic, group[taken].Generation) && _tail.TryAdd(commit))
        {
            taken++;
        }

        if (taken == group.Count)
        {
            _tail!.Write();
            return;
        }

        var isAlone = _tail?.Merge() != true && group.Count == 1;
        foreach (var job in group.Skip(taken))
        {
            Apply(job, isAlone);
        }
    }

    /// <summary>
    /// Applies one batch. If it breaks a rule it alone is undone, not the rest of the transaction.
    /// A batch that is alone needs no savepoint, for which SQLite would copy each changed page.
    /// </summary>
    private void Apply(Job job, bool isAlone)
    {
        var topic = job.Commit!.Topic;
        if (!isAlone)
        {
            _session.Run("SAVEPOINT batch");
        }

        try
        {
            _topics.Advance(topic, topic, job.Generation);
            _commit.Apply(job.Commit);
            _session.Flush();
        }
        catch (Exception e) when (_database.IsOfOneBatch(e))
        {
            if (isAlone)
            {
                _session.Rollback();
                _session.Begin(writes: true);
            }
            else
            {
                _session.Run("ROLLBACK TO batch");
                _session.Files?.Abandon();
            }

            _topics.Forget(topic);
            job.Failure = _database.Map(e);
        }

        if (!isAlone)
        {
            _session.Run("RELEASE batch");
        }
    }

    private StoreException? CheckFilesBefore() =>
        _watch.CheckFolders() is { } fault ? new(StoreFault.Io, fault) : null;

    /// <summary>The write is in the open file, and counts if that file is put back.</summary>
    private StoreException? CheckFilesAfter() => _watch.CheckOpenFiles() is { } fault
        ? new(StoreFault.Io, fault, outcomeUnknown: true)
        : null;

    /// <summary>Returns why nothing may be written since such a commit; null when it may.</summary>
    private StoreException? Recover()
    {
        _lost = _lost is null || _database.TryRecover(_session) ? null : _lost;
        return _lost is null ? null : new(StoreFault.Io, _lost.Message, inner: _lost);
    }

    private bool TryRollback()
    {
        try
        {
            _session.Rollback();
            return true;
        }
        catch (DbException)
        {
            return false;
        }
    }

    /// <summary>A commit, which shares its transaction with others, or other work.</summary>
    private sealed class Job(bool continuesInline = false) : SharedWriter.IRequest
    {
        private readonly TaskCompletionSource _done = new(
            continuesInline
                ? TaskCreationOptions.None
                : TaskCreationOptions.RunContinuationsAsynchronously);

        public TopicCommit? Commit { get; init; }

        public long Generation { get; init; }

        public Action<SqlSession, SqlTopicCache>? Work { get; init; }

        /// <summary>Whether the tail is merged before the work; null means always.</summary>
        public Predicate<SqlSession>? NeedsMerge { get; init; }

        /// <summary>A read that takes the place of the work if the merge fails.</summary>
        public Action? Preview { get; init; }

        public StoreNews? News { get; set; }

        public Exception? Failure { get; set; }

        public Task Done => _done.Task;

        public void End()
        {
            if (Failure is null)
            {
                _done.SetResult();
            }
            else
            {
                _done.SetException(Failure);
            }
        }
    }
}
