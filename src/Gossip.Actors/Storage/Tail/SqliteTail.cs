using System.Collections.Immutable;

namespace Gossip.Actors.Storage.Tail;

/// <summary>
/// Keeps the newest small commits in one table, and later moves them to the other tables together,
/// which is called a merge. A commit to the tables changes at least seven pages; one to the tail
/// changes one. Both are ordinary SQLite transactions, so both are equally durable. Only the
/// writer's thread uses this class, inside its transactions.
/// </summary>
internal sealed class SqliteTail
{
    /// <summary>
    /// Commits that bypass the tail after a merge of a single commit. Where reads or other commits
    /// force a merge after every commit, the tail would only add to the writes.
    /// </summary>
    private const int PauseCommits = 8;

    /// <summary>So many commits are merged in about the time of two more commits.</summary>
    private const int EarlyMergeCommits = 128;

    /// <summary>
    /// If they take longer to arrive, a full merge delays very few of them, and writes less.
    /// </summary>
    private const int BusyMilliseconds = 2000;

    private readonly SqliteSession _session;
    private readonly SqlTopicCache _topics;
    private readonly TailTable _table;
    private readonly TailAdmission _admission;

    /// <summary>The commits that the open transaction adds, and what the view needs of them.
    /// </summary>
    private readonly List<TailCommit> _added = [];
    private readonly List<(ImmutableArray<LogRecord> Logs, UInt128[] MessageIds)> _details = [];

    private long _addedBytes;
    private bool _isMerging;
    private int _pause;

    public SqliteTail(SqliteSession session, SqlTopicCache topics, TailView view)
    {
        (_session, _topics, View) = (session, topics, view);
        (_table, _admission) = (new(session), new(session, topics, view));
    }

    public TailView View { get; }

    /// <summary>
    /// Whether commits arrive so quickly that several would wait for the merge of a full tail.
    /// </summary>
    public bool NeedsEarlyMerge => View.Commits is { Count: >= EarlyMergeCommits } commits
        && commits[^1].Arrived - commits[^EarlyMergeCommits].Arrived is > 0 and <= BusyMilliseconds;

    /// <summary>Takes a commit if it can. If not, merge the tail and write the tables.</summary>
    public bool TryAdd(TopicCommit commit)
    {
        if (_pause > 0)
        {
            _pause--;
            return false;
        }

        // A second commit of a topic would have to be checked against the first.
        var bytes = _addedBytes + TailAdmission.SizeOf(commit);
        if (View.Commits is null || _table.IsFull || bytes > TailAdmission.BytesMax
            || _added.Exists(added => added.Topic == commit.Topic)
            || _admission.Admit(commit) is not { } entries
            || _admission.AdmitIds(commit) is not { } messageIds)
        {
            return false;
        }

        if (!entries.IsEmpty)
        {
            _added.Add(new(commit.Placements[0].Position, commit.Arrived, entries, commit.Keys));
            _details.Add((commit.Logs, messageIds));
            _addedBytes = bytes;
        }

        return true;
    }

    /// <summary>Writes the commits that were taken, unless they were merged.</summary>
    public void Write()
    {
        if (!_isMerging && _added.Count > 0)
        {
            _table.Append(_added);
        }
    }

    /// <summary>Moves all commits to the tables. Returns false if there was nothing to do.
    /// </summary>
    public bool Merge()
    {
        if (_added.Count == 0 && !View.MayHold(topic: null))
        {
            return false;
        }

        _isMerging = true;
        TailReplay.Apply(
            _session, _topics, [.. View.Commits ?? TailReplay.ReadIntact(_session), .. _added]);
        _table.Clear();
        return true;
    }

    /// <summary>Shows readers what the transaction has made durable.</summary>
    public void OnCommitted()
    {
        if (_isMerging)
        {
            _pause = View.Commits?.Count == 1 ? PauseCommits : 0;
            View.Reset(isUnknown: false);
            _table.Rewind();
        }
        else
        {
            for (var i = 0; i < _added.Count; i++)
            {
                View.Add(_added[i], _details[i].Logs, _details[i].MessageIds);
            }
        }

        EndTransaction();
    }

    /// <summary>Forgets a transaction that failed. The next commit merges the tail.</summary>
    public void OnFailed(bool isOutcomeUnknown)
    {
        if (isOutcomeUnknown)
        {
            View.Reset(isUnknown: true);
        }

        if (View.MayHold(topic: null))
        {
            _table.Abandon();
        }
        else
        {
            _table.Rewind();
        }

        EndTransaction();
    }

    /// <summary>
    /// Lets a read see the tables as they will be after a merge, without writing to the disk. This
    /// keeps the store readable while its disk is full or fails.
    /// </summary>
    public void Preview(Action read)
    {
        try
        {
            _session.Preview(() =>
            {
                TailReplay.Apply(
                    _session, _topics, View.Commits ?? TailReplay.ReadIntact(_session));
                read();
            });
        }
        finally
        {
            _topics.ForgetAll();
        }
    }

    private void EndTransaction()
    {
        _added.Clear();
        _details.Clear();
        (_addedBytes, _isMerging) = (0, false);
    }
}
