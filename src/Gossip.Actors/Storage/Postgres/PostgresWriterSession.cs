using System.Diagnostics;
using Npgsql;

namespace Gossip.Actors.Storage.Postgres;

/// <summary>
/// The one connection that writes to a database. It holds an advisory lock, and marks each
/// transaction: after a reconnect the mark tells whether the database still has all that it
/// acknowledged, and nothing of another node.
/// </summary>
/// <remarks>
/// After a commit of unknown outcome, the server may show rows that no synchronous standby has. The
/// session then runs nothing until a test write succeeds. That confirms all earlier commits,
/// because standbys receive the server's log in order.
/// </remarks>
internal class PostgresWriterSession(PostgresDatabase database) : PostgresSession(database)
{
    /// <summary>Ends a session within 20 s when a node's machine vanishes.</summary>
    public const string KeepAlive = """
        SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 3; SET tcp_keepalives_count = 3;
        SET tcp_user_timeout = 20000;
        """;

    /// <summary>The wait for a lock lets the server notice a node that was just killed.</summary>
    public const string Setup = $"""
        {PostgresStandbyWait.EnableWarning};
        {KeepAlive}
        SELECT set_config('synchronous_commit', 'on', false)
            WHERE current_setting('synchronous_commit') = 'off';
        SET lock_timeout = '3s';
        """;

    /// <summary>A transaction waits for standbys only if it has changed a row.</summary>
    private const string TestWrite =
        $"UPDATE meta SET value = value WHERE {SeatRows.And}key = 'schema'";

    /// <summary>The lock waits for a commit that the previous connection has left running.
    /// </summary>
    private const string ReadMark =
        $"BEGIN; SELECT value FROM meta WHERE {SeatRows.And}key = 'commit' FOR UPDATE; ROLLBACK";

    /// <summary>
    /// How long the failure of a test write also stands for later ones. Otherwise each waiting job
    /// would take a whole command timeout.
    /// </summary>
    private static readonly TimeSpan TestPause = TimeSpan.FromSeconds(1);

    private PostgresStandbyWait _standbyWait = new();
    private bool _writes;
    private volatile bool _isUnconfirmed;
    private volatile bool _hasLostCommits;
    private (long Time, string Reason)? _failedTest;

    /// <summary>The last mark that is known to be durable; null before the first.</summary>
    private string? _committed;

    /// <summary>The mark of the last commit that was tried, whatever became of it.</summary>
    private string? _tried;

    /// <summary>Is removed before anything is written to another server.</summary>
    public PostgresRunMark? RunMark { get; init; }

    /// <summary>Whether the database may show a commit that is not durable. Thread-safe.</summary>
    public bool IsUnconfirmed => _isUnconfirmed;

    /// <summary>Whether a reconnect has not found the last commit. Thread-safe.</summary>
    public bool HasLostCommits => _hasLostCommits;

    /// <summary>Returns when everything that the database shows is durable.</summary>
    public void Confirm() => Run("SELECT 1");

    /// <summary>Has the store's writer run <see cref="Confirm"/> if that is needed.</summary>
    public Task ConfirmAsync(SqlWriter writer, CancellationToken stop) =>
        IsUnconfirmed ? writer.DoAsync((_, _) => Confirm(), stop) : Task.CompletedTask;

    /// <summary>Call it once the tables exist. Later connections do this by themselves.</summary>
    public void BeginWriteChecks() => WriteCheck = Database.CreateWriteCheck(Connection);

    public override void Begin(bool writes)
    {
        _writes = writes;
        base.Begin(writes);
    }

    public override void Commit()
    {
        if (!_writes)
        {
            base.Commit();
            return;
        }

        EnsureBegun(); // A reconnect looks for the mark before this one.
        CommitMarked(mark =>
        {
            SetMeta("commit", mark);
            base.Commit();
        });
    }

    /// <summary>Runs a query that writes, as a transaction of its own in one round trip.</summary>
    protected object[] CommitAlone(string query, object[] values)
    {
        object[] row = [];
        CommitMarked(mark => row = ReadRow(query, values, () => SetMeta("commit", mark)));
        return row;
    }

    protected override void Interpose(Action work)
    {
        // After a failure, the mark to look for is that of the last commit which was sent.
        var (writes, tried) = (_writes, _tried);
        base.Interpose(work);
        (_writes, _tried) = (writes, tried);
    }

    private void CommitMarked(Action<string> commit)
    {
        var mark = _tried = EpochFile.Draw();
        try
        {
            commit(mark);
            _committed = mark;
        }
        catch (StoreException e) when (e.OutcomeUnknown)
        {
            // The primary has this commit, so a failover that loses it must be detected.
            _committed = mark;
            throw;
        }
        catch (NpgsqlException)
        {
            _isUnconfirmed = true;
            throw;
        }
    }

    protected override void OnBeginning(PostgresConnection connection)
    {
        if (!_isUnconfirmed)
        {
            return;
        }

#pragma warning disable RS0030 // The server recovers in real time, even if a clock stands.
        if (_failedTest is var (time, reason) && Stopwatch.GetElapsedTime(time) < TestPause)
        {
            throw new StoreException(StoreFault.Io, reason);
        }

        connection.Scalar(Database.Translate(TestWrite));
        try
        {
            _standbyWait.ThrowIfCanceled();
            _isUnconfirmed = false;
        }
        catch (StoreException e)
        {
            // Nothing of the caller's was written, so its outcome is known.
            _failedTest = (Stopwatch.GetTimestamp(), e.Message);
            throw new StoreException(StoreFault.Io, e.Message, inner: e);
#pragma warning restore RS0030
        }
    }

    protected override void OnExecuted()
    {
        _isUnconfirmed |= _standbyWait.WasCanceled;
        _standbyWait.ThrowIfCanceled();
    }

    protected override void OnConnected(PostgresConnection connection)
    {
        _standbyWait = new();
        connection.Driver.Notice += _standbyWait.OnNotice;
        connection.Scalar($"{Setup} {Database.WriterLock}");
        WriteCheck = Database.CreateWriteCheck(connection);
        if (_committed is null)
        {
            return;
        }

        // A node that has been replaced must not report its successor's commits as a rollback.
        if (WriteCheck is not null)
        {
            connection.Scalar(WriteCheck);
        }

        // The previous connection may have ended while a statement waited for a standby.
        _isUnconfirmed = true;
        var found = (string?)connection.Scalar(Database.Translate(ReadMark));
        var isComplete = found == _committed || found == _tried;
        _hasLostCommits |= !isComplete;
        RunMark?.KeepOnlyFor(
            isComplete ? connection.Scalar(Database.Translate(PostgresRunMark.Query)) : null);
        _committed = isComplete ? found : throw new StoreException(
            StoreFault.Io,
            $"'{Database.Name}' has changed unexpectedly. It lost commits, as in a failover or a "
            + "restore, or another node used it. Restart the node, and it fetches the entries from "
            + "its peers.")
        {
            IsPermanent = true,
        };
    }
}
