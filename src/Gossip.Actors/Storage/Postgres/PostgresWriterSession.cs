using Npgsql;

namespace Gossip.Actors.Storage;

/// <summary>
/// The one connection that writes to a database. It holds an advisory lock, and marks each
/// transaction: after a reconnect the mark tells whether the database still has all that it
/// acknowledged, and nothing of another node.
/// </summary>
internal sealed class PostgresWriterSession(PostgresDatabase database) : PostgresSession(database)
{
    /// <summary>
    /// The lock's key is "Goss". The wait is for the server to notice a node that was just killed;
    /// the keep-alives free the lock within 20 s when a node's machine vanishes.
    /// </summary>
    private const string Lock = """
        SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 3; SET tcp_keepalives_count = 3;
        SET tcp_user_timeout = 20000;
        SELECT set_config('synchronous_commit', 'on', false)
            WHERE current_setting('synchronous_commit') = 'off';
        SET lock_timeout = '3s'; SELECT pg_advisory_lock(1198486387);
        """;

    private readonly string _name = database.Name;

    /// <summary>The last mark that is known to be durable; null before the first.</summary>
    private string? _committed;

    /// <summary>The mark of the last commit that was tried, whatever became of it.</summary>
    private string? _tried;

    /// <summary>Is removed before anything is written to another server.</summary>
    public PostgresRunMark? RunMark { get; init; }

    public override void Commit()
    {
        EnsureBegun(); // A reconnect looks for the mark before this one.
        SetMeta("commit", _tried = EpochFile.Draw());
        base.Commit();
        _committed = _tried;
    }

    protected override void OnConnected(NpgsqlConnection connection)
    {
        using var command = new NpgsqlCommand(Lock, connection);
        command.ExecuteNonQuery();
        if (_committed is null)
        {
            return;
        }

        command.CommandText = "SELECT value FROM meta WHERE key = 'commit'";
        var found = (string?)command.ExecuteScalar();
        var isComplete = found == _committed || found == _tried;
        command.CommandText = PostgresRunMark.Query;
        RunMark?.KeepOnlyFor(isComplete ? command.ExecuteScalar() : null);
        _committed = isComplete ? found : throw new StoreException(
            StoreFault.Io,
            $"'{_name}' has changed unexpectedly. It lost commits, as in a failover or a restore, "
            + "or another node used it. Restart the node, and it fetches the entries from its "
            + "peers.");
    }
}
