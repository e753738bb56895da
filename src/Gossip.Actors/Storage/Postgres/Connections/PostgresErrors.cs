using System.Net.Sockets;
using System.Security.Authentication;
using Npgsql;

namespace Gossip.Actors.Storage.Postgres.Connections;

/// <summary>What a node does about an error of its database. The call fails in each case.</summary>
internal enum PostgresReaction
{
    /// <summary>The next call uses a new connection. A starting node waits briefly.</summary>
    Reconnect,

    /// <summary>The cause usually passes, and the connection stays. A starting node waits briefly.
    /// </summary>
    Wait,

    /// <summary>A person must change something. A starting node ends at once.</summary>
    Refuse,
}

/// <param name="Reaction">What the node does.</param>
/// <param name="Fault">The kind of failure that callers see.</param>
/// <param name="Advice">Continues the words "The database 'name'" with a cause and a remedy.
/// </param>
internal sealed record PostgresError(PostgresReaction Reaction, StoreFault Fault, string Advice)
{
    /// <summary>The server has already waited for a lock, so a start does not wait again.</summary>
    public StoreException ToException(string database, Exception cause) => new(
        Fault, $"The database '{database}' {Advice} ({cause.Message.Split('\n')[0]}).",
        inner: cause)
    {
        IsTransient = Reaction != PostgresReaction.Refuse && Fault != StoreFault.Locked,
        IsPermanent = Reaction == PostgresReaction.Refuse,
    };
}

/// <summary>
/// Classifies the errors of the driver and the server. The codes are those of appendix A in
/// PostgreSQL's manual, and their first two characters are their class.
/// </summary>
internal static class PostgresErrors
{
    public const string HowToFindPrimary = "Connect to the primary, or list all hosts in the "
        + "connection string. If this is the primary, ask its administrator why it is read-only";

    public const string HowToComplete = "If a restore is running, let it finish, and then restart "
        + "the node. Otherwise, restore the schema from a backup";

    private const string Unusable = "cannot be used. Check its server and the connection string";

    private const string SeeLog = "See the log of its server";

    private static readonly PostgresError SessionLost = Reconnect(
        "has lost the state of a session. If it is behind a pooler, set that to session mode");

    private static readonly PostgresError Unreachable = Reconnect(Unusable);

    private static readonly PostgresError Damaged = Refuse(
        "is damaged. Start the node on an empty database, and it fetches the entries from its "
        + "peers",
        StoreFault.Corrupt);

    private static readonly PostgresError Altered = Refuse(
        "has tables that are not as the node created them. Undo the changes to the node's schema, "
        + "or restore it from a backup");

    public static PostgresError Classify(Exception e) => e switch
    {
        PostgresException
        {
            SqlState: PostgresErrorCodes.ProgramLimitExceeded, Routine: "PreCommit_Notify",
        } => Wait(
            "has a full queue of notifications. End the session that keeps it from being emptied, "
            + "which the log of its server names"),
        PostgresException { SqlState: var code } => ClassifyCode(code) ?? ClassifyClass(code[..2]),
        StoreException { InnerException: { } cause } => ClassifyOpening(cause),
        FormatException => Damaged,
        InvalidCastException => Altered,
        { InnerException: AuthenticationException } => Refuse(
            "has a certificate that the node does not accept, or refuses the node's. Check its "
            + "server and the TLS settings of the connection string"),
        NpgsqlException { InnerException: not null } or SocketException or TimeoutException =>
            Unreachable,

        // Npgsql has no code for a list of hosts of which none accepts writes at the moment.
        _ when e.Message.StartsWith("No suitable host", StringComparison.Ordinal) =>
            Reconnect("has no host that accepts writes. Check its servers"),
        _ => Refuse(Unusable),
    };

    /// <summary>Classifies what the driver throws while it connects, besides its own errors.
    /// </summary>
    public static PostgresError ClassifyOpening(Exception e) => e switch
    {
        FormatException => Refuse(
            "cannot be used. Check the connection string, and that each line of the password "
            + "file is host:port:database:user:password"),
        SocketException or TimeoutException or OperationCanceledException => Unreachable,
        _ => Refuse(Unusable),
    };

    private static PostgresError? ClassifyCode(string code) => code switch
    {
        PostgresErrorCodes.ReadOnlySqlTransaction =>
            new(PostgresReaction.Reconnect, StoreFault.ReadOnly,
                $"does not accept writes. {HowToFindPrimary}"),

        // These are idle_in_transaction_session_timeout and transaction_timeout.
        "25P03" or "25P04" => Reconnect(
            "has ended a transaction that took too long. Check whether the node's process was "
            + "paused, and the timeouts of its role"),
        PostgresErrorCodes.InsufficientPrivilege => Refuse(
            "refuses this role, which must own the schema gossip and the node's tables. "
            + PostgresPlacement.HowToCreate,
            StoreFault.ReadOnly),
        PostgresTables.Replaced =>
            Reconnect($"no longer has the tables that the node has opened. {HowToComplete}"),
        PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.UndefinedFunction
            or PostgresErrorCodes.InvalidColumnReference or PostgresErrorCodes.InvalidSchemaName =>
            Wait($"lacks a part of the node's schema. {HowToComplete}"),
        PostgresErrorCodes.UndefinedColumn or PostgresErrorCodes.AmbiguousColumn
            or PostgresErrorCodes.DuplicateColumn or PostgresErrorCodes.DuplicateTable
            or PostgresErrorCodes.DatatypeMismatch or PostgresErrorCodes.WrongObjectType => Altered,
        PostgresErrorCodes.DuplicatePreparedStatement => SessionLost,
        PostgresErrorCodes.SyntaxError => Refuse(
            "cannot parse a statement. If the application turns off the switch "
            + "Npgsql.EnableSqlRewriting, turn it on"),
        PostgresErrorCodes.DiskFull =>
            Wait("is out of space. Free space on its server", StoreFault.Full),
        PostgresErrorCodes.TooManyConnections => Wait(
            "has no free connections. Allow 8 for each node: raise max_connections or the "
            + "CONNECTION LIMIT of the role or the database, or make the applications' pools "
            + "smaller"),
        PostgresErrorCodes.LockNotAvailable => Wait(
            "is locked by another node or program. Each node needs its own database",
            StoreFault.Locked),
        PostgresErrorCodes.ObjectNotInPrerequisiteState => Refuse(
            "refuses to change a table. If a publication includes the node's schema, restart the "
            + "node, which gives each table a replica identity"),
        PostgresErrorCodes.QueryCanceled => Wait(
            "has canceled a statement. If that happens again, raise statement_timeout for the "
            + "node's role"),
        PostgresErrorCodes.DataCorrupted or PostgresErrorCodes.IndexCorrupted => Damaged,
        _ => null,
    };

    private static PostgresError ClassifyClass(string errorClass) => errorClass switch
    {
        // A connection has failed, or the server is starting or stopping.
        "08" or "57" => Unreachable,
        "0A" => Refuse("lacks a feature that the node needs. Use PostgreSQL 12 or later"),

        // A prepared statement, a portal or a savepoint is missing.
        "26" or "34" or "3B" => SessionLost,
        "28" => Refuse(
            "refuses the login. Check the user, the password and the server's pg_hba.conf"),
        "3D" => Wait("does not exist. Create it, or check the connection string"),

        // A deadlock, a serialization failure, or a snapshot that is too old.
        "40" or "72" => Wait("has rolled back a transaction because of another one. Try again"),

        // A value does not fit the tables, or a trigger or a constraint rejects it.
        "09" or "21" or "22" or "23" or "27" or "2B" or "2F" or "38" or "39" or "44" or "HV"
            or "P0" => Altered,
        "53" => Wait($"is short of memory or another resource. {SeeLog}"),
        "54" => Refuse("cannot store a value this large. Use a shorter name or key"),
        "55" => Wait("is using an object that the node needs. Try again"),

        // The server's files, its configuration, or the server itself.
        "58" or "F0" or "XX" => Wait($"has an internal failure. {SeeLog}"),

        // The remaining errors have no known cause in the statements that the node sends.
        _ => Refuse($"has rejected a statement. {SeeLog}"),
    };

    private static PostgresError Reconnect(string advice) =>
        new(PostgresReaction.Reconnect, StoreFault.Io, advice);

    private static PostgresError Wait(string advice, StoreFault fault = StoreFault.Io) =>
        new(PostgresReaction.Wait, fault, advice);

    private static PostgresError Refuse(string advice, StoreFault fault = StoreFault.Io) =>
        new(PostgresReaction.Refuse, fault, advice);
}
