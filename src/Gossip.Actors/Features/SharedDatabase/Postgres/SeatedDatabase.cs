using System.Globalization;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Npgsql;

namespace Gossip.Actors.Features.SharedDatabase.Postgres;

/// <summary>The application's PostgreSQL database, as one instance connects to it.</summary>
/// <param name="connections">All connections of the instance.</param>
/// <param name="instance">The random id of the instance.</param>
internal class SeatedDatabase(PostgresConnections connections, long instance)
    : PostgresDatabase(connections)
{
    protected SeatedDatabase(SeatedDatabase other)
        : this(other.Connections, other.Instance)
    {
    }

    /// <summary>Whether a start has found parts of the schema, so that it must not create one.
    /// </summary>
    public bool HasFoundSchema { get; set; }

    /// <inheritdoc cref="PostgresConnections.SinceInterruption"/>
    public TimeSpan? SinceInterruption => Connections.SinceInterruption;

    /// <summary>
    /// A writer takes no lock, because the seat is fenced by its number. Other instances hold locks
    /// only within transactions, so a wait outlasts even a frozen one.
    /// </summary>
    public override string WriterLock => "SET lock_timeout = '25s';";

    /// <summary>
    /// The lock shows the others that the process is still there. Every connection shares it, so
    /// that replacing one does not free the seat. A frozen instance must not hold row locks for
    /// longer than its lease. The checks of a seat need statements that see the latest commits.
    /// </summary>
    protected override string SessionSetup => string.Create(CultureInfo.InvariantCulture, $"""
        SELECT pg_advisory_lock_shared({Instance});
        SET application_name = '{SessionNameOf(Instance)}';
        SET idle_in_transaction_session_timeout = '20s';
        SET search_path TO {SeatSchema.Name};
        SET default_transaction_isolation = 'read committed';
        {SeatAccess.UseOwnerRole}
        """);

    private long Instance => instance;

    /// <summary>Lets an administrator find the sessions of an instance.</summary>
    public static string SessionNameOf(long instance) =>
        string.Create(CultureInfo.InvariantCulture, $"gossip-{instance:x16}");

    public override Exception Map(Exception e) => e switch
    {
        PostgresException { SqlState: SeatSchema.SeatLost } => new StoreException(
            StoreFault.Locked,
            $"This instance has lost its seat in the database '{Name}'. Another instance has "
            + "taken it, or the database was restored. Restart the instance.",
            inner: e)
        {
            IsPermanent = true,
        },
        PostgresException { SqlState: SeatSchema.SessionChanged } =>
            Reword(e, PostgresPooler.Refusal),
        PostgresException { SqlState: PostgresErrorCodes.LockNotAvailable } =>
            Reword(e, "has a lock on a seat that was not released in time"),
        PostgresException { SqlState: PostgresErrorCodes.InsufficientPrivilege } =>
            Reword(e, $"refuses this role. {SeatAccess.HowToCreate}"),
        _ => base.Map(e),
    };

    protected StoreException Reword(Exception e, string advice) =>
        (PostgresErrors.Classify(e) with { Advice = advice }).ToException(Name, e);
}
