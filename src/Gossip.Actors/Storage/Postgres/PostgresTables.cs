using Npgsql;

namespace Gossip.Actors.Storage.Postgres;

/// <summary>
/// What exists of one of the node's schemas. A restore creates the tables, loads their rows, and
/// only then adds their keys, so a schema in which anything is missing must not be written to.
/// </summary>
internal sealed class PostgresTables
{
    /// <summary>The error of the statement from <see cref="CreateCheck"/>.</summary>
    public const string Replaced = "GS003";

    /// <summary>Every role can see the names of all sessions.</summary>
    public const string IsRestoring = "SELECT EXISTS (SELECT FROM pg_stat_activity "
        + "WHERE application_name = 'pg_restore' AND datname = current_database())";

    /// <summary>
    /// The catalog is queried because a lookup by name can use a cache from before a wait.
    /// </summary>
    public const string ListParts = """
        WITH home AS (SELECT oid FROM pg_namespace WHERE quote_ident(nspname) = $1),
        tables AS (SELECT oid, relname FROM pg_class
            WHERE relnamespace IN (TABLE home) AND relkind IN ('r', 'p'))
        SELECT ARRAY(
            SELECT relname::text FROM tables
            UNION ALL SELECT proname::text FROM pg_proc WHERE pronamespace IN (TABLE home)
            UNION ALL SELECT 'the primary key of ' || relname
                FROM tables JOIN pg_index ON indrelid = tables.oid WHERE indisprimary
            UNION ALL SELECT relname::text FROM pg_class
                WHERE relnamespace IN (TABLE home) AND relkind = 'i'
            UNION ALL SELECT conname::text FROM pg_constraint
                WHERE connamespace IN (TABLE home) AND contype = 'f')
        """;

    /// <summary>The only table of a store that has no primary key.</summary>
    private const string Keyless = "former_actors";

    private const int NamedPartsMax = 3;

    private readonly string _schema;

    /// <param name="schema">The quoted name of the schema.</param>
    /// <param name="parts">The result of <see cref="ListParts"/>.</param>
    public PostgresTables(string schema, object? parts) =>
        (_schema, Parts) = (schema, [.. (string[])parts!]);

    /// <summary>The tables, procedures, indexes, primary keys and foreign keys.</summary>
    public HashSet<string> Parts { get; }

    public static PostgresTables Read(SqlSession session, string schema) =>
        new(schema, session.Scalar(ListParts, schema));

    /// <summary>Lists tables with their primary keys and unique indexes.</summary>
    public static IEnumerable<string> WithKeys(IEnumerable<string> tables, string prefix = "") =>
        tables.SelectMany<string, string>(table => table switch
        {
            Keyless => [prefix + table],
            "entries" =>
            [
                .. WithKey(prefix + table), $"{prefix}entries_by_slot",
                $"{prefix}entries_by_position",
            ],
            _ => WithKey(prefix + table),
        });

    /// <summary>A restore in one transaction hides its schema until it has committed.</summary>
    /// <exception cref="StoreException">Another session is creating the schema.</exception>
    public static void CreateSchema(SqlSession session, string statement, string database)
    {
        try
        {
            session.Execute(statement);
        }
        catch (PostgresException e) when (e.SqlState is PostgresErrorCodes.UniqueViolation
            or PostgresErrorCodes.DuplicateSchema or PostgresErrorCodes.LockNotAvailable)
        {
            throw DescribeRestore(database);
        }
    }

    /// <summary>
    /// Returns a statement that fails once the table <c>meta</c> has been replaced, and keeps it
    /// until the transaction ends. It is not a query, because it precedes those in their batches.
    /// </summary>
    public static string CreateCheck(long tableId) =>
        $"DO $$ BEGIN PERFORM FROM meta WHERE key = 'schema' AND tableoid::bigint = {tableId}; "
        + $"IF NOT FOUND THEN RAISE 'the tables were replaced' USING ERRCODE = '{Replaced}'; "
        + "END IF; END $$";

    /// <summary>
    /// A publication refuses deletions from a table that has no key and no identity. If a backup
    /// has locked the table, or the role does not own it, the next start tries again.
    /// </summary>
    public static string AddReplicaIdentity(string table) => $"""
        DO $$
        DECLARE former text := current_setting('lock_timeout');
        BEGIN
            IF (SELECT relreplident = 'd' FROM pg_class WHERE oid = '{table}'::regclass) THEN
                PERFORM set_config('lock_timeout', '50ms', true);
                ALTER TABLE {table} REPLICA IDENTITY FULL;
                PERFORM set_config('lock_timeout', former, true);
            END IF;
        EXCEPTION WHEN lock_not_available OR insufficient_privilege THEN NULL;
        END $$
        """;

    /// <summary>As above, for the table of a store that has no key.</summary>
    public static string AddReplicaIdentityToStore() => AddReplicaIdentity(Keyless);

    public static StoreException DescribeRestore(string database) => new(
        StoreFault.Io,
        $"The database '{database}' is being restored: pg_restore is connected to it, or "
        + "another session is replacing the node's schema. Start the node when that has finished.")
    {
        IsTransient = true,
    };

    /// <param name="expected">The parts that must exist.</param>
    /// <param name="database">The name of the database.</param>
    /// <param name="giveUp">How to start without the data.</param>
    /// <exception cref="StoreException">A part is missing.</exception>
    public void ThrowUnlessComplete(IEnumerable<string> expected, string database, string giveUp)
    {
        var missing = expected.Where(part => !Parts.Contains(part)).ToList();
        if (missing.Count > 0)
        {
            var more = missing.Count > NamedPartsMax
                ? $" and {missing.Count - NamedPartsMax} more parts"
                : "";
            throw DescribeIncomplete(
                string.Join(", ", missing.Take(NamedPartsMax)) + more, database, giveUp);
        }
    }

    public StoreException DescribeIncomplete(string missing, string database, string giveUp) => new(
        StoreFault.Io,
        $"The schema {_schema} in the database '{database}' is incomplete: it lacks {missing}. "
        + $"{PostgresErrors.HowToComplete}, or give up its messages with: {giveUp}")
    {
        IsTransient = true,
    };

    private static string[] WithKey(string table) => [table, $"the primary key of {table}"];
}
