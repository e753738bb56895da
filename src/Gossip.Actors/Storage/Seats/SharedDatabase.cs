using System.Globalization;
using Npgsql;

namespace Gossip.Actors.Storage;

/// <summary>
/// The application's PostgreSQL database, as one instance connects to it. The connections are the
/// instance's own, and never those of the application's pool, because they have locks and settings.
/// </summary>
/// <param name="connectionString">It may contain a password.</param>
/// <param name="source">Supplies the current password and the TLS callbacks, if it is set.</param>
/// <param name="instance">The random id of the instance.</param>
internal class SharedDatabase(string connectionString, NpgsqlDataSource? source, long instance)
    : PostgresDatabase(connectionString)
{
    /// <summary>Services with different roles can use each other's tables if one role owns all.
    /// </summary>
    public const string UseOwnerRole = $"""
        SELECT set_config('role', pg_get_userbyid(nspowner), false) FROM pg_namespace
        WHERE nspname = '{SeatSchema.Name}' AND pg_has_role(nspowner, 'MEMBER')
        """;

    protected SharedDatabase(SharedDatabase other)
        : this(other.ConnectionString, other.Source, other.Instance)
    {
    }

    /// <summary>
    /// A writer takes no lock, because the seat is locked by the connection that renews it. Other
    /// instances hold locks only within transactions, so a wait outlasts even a frozen one.
    /// </summary>
    public override string WriterLock => "SET lock_timeout = '25s';";

    /// <summary>
    /// A frozen instance must not hold row locks for longer than its lease. The checks of a seat
    /// need statements that see the latest commits.
    /// </summary>
    protected override string SessionSetup => $"""
        SET application_name = '{SessionNameOf(Instance)}';
        SET idle_in_transaction_session_timeout = '20s';
        SET default_transaction_isolation = 'read committed';
        DO $$ BEGIN {UseOwnerRole.Replace("SELECT", "PERFORM", StringComparison.Ordinal)}; END $$
        """;

    private string ConnectionString { get; } = connectionString;

    private NpgsqlDataSource? Source => source;

    private long Instance => instance;

    /// <summary>Lets the taker of a seat find the connections of its former occupant.</summary>
    public static string SessionNameOf(long instance) =>
        string.Create(CultureInfo.InvariantCulture, $"gossip-{instance:x16}");

    /// <summary>
    /// Refuses a pooler in transaction mode, which gives the first connection's session to the
    /// second, or moves the first to another one. It runs before any setting could leak.
    /// </summary>
    public void ThrowIfSessionsAreShared()
    {
        using var first = Open();
        var backend = BackendOf(first);
        using var second = Open();
        using var pinned = second.BeginTransaction();
        if (BackendOf(second) == backend || BackendOf(first) != backend)
        {
            throw PoolerRefusal(inner: null);
        }
    }

    public override Exception Map(Exception e) => e switch
    {
        PostgresException { SqlState: SeatSchema.SeatLost } => new StoreException(
            StoreFault.Locked,
            $"This instance has lost its seat in the database '{Name}'. Another instance has "
            + "taken it, or the database was restored. Restart the instance.",
            inner: e),
        PostgresException { SqlState: SeatSchema.SessionChanged } => PoolerRefusal(e),
        PostgresException { SqlState: PostgresErrorCodes.LockNotAvailable } =>
            Explain(StoreFault.Locked, "has a lock on a seat that was not released in time", e),
        PostgresException { SqlState: PostgresErrorCodes.InsufficientPrivilege } => Explain(
            StoreFault.ReadOnly, $"refuses this role. {SeatSchema.HowToCreate}", e),
        _ => base.Map(e),
    };

    /// <summary>A clone has the source's current password, and does not come from its pool.
    /// </summary>
    protected override NpgsqlConnection CreateConnection(string settings)
    {
        using var template = source?.CreateConnection();
        return template?.CloneWith(settings) ?? base.CreateConnection(settings);
    }

    private StoreException PoolerRefusal(Exception? inner) => new(
        StoreFault.Io,
        $"The database '{Name}' is behind a pooler in transaction mode, which cannot keep the lock "
        + "of a seat. Connect to the server directly, or through a pooler in session mode.",
        inner: inner);
}
