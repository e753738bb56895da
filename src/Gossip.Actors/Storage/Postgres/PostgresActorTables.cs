using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Storage.Postgres;

/// <summary>
/// Keeps the snapshots and events of topic actors in the schema <c>gossip</c>. Release 50a6274 put
/// them into the role's default schema, under the table names that an application's own plugins
/// use. The application or other nodes may share those tables, so only an actor's own rows move.
/// </summary>
internal sealed class PostgresActorTables(PostgresDatabase database, ILogger logger)
{
    /// <summary>The key is "Gosa". Nodes that share the database take turns.</summary>
    private const string Begin = "BEGIN; SET LOCAL search_path TO DEFAULT; "
        + "SET LOCAL synchronous_commit = on; SELECT pg_advisory_xact_lock(1198486369)";

    private const string HasSchema = "EXISTS (SELECT 1 FROM pg_namespace WHERE nspname = 'gossip')";

    /// <summary>
    /// A new schema with the name of the role comes first in its search path, and would hide the
    /// tables from everybody else who uses that role.
    /// </summary>
    private const string WouldHide = $"SELECT current_user = 'gossip' AND NOT {HasSchema} "
        + "AND to_regclass('journal') IS NOT NULL";

    private const string DefaultSchema = "SELECT quote_ident(current_schema()) "
        + "WHERE has_schema_privilege(current_schema(), 'CREATE')";

    private const string FindTable = $"""
        SELECT quote_ident(n.nspname) FROM pg_namespace n JOIN pg_class c ON c.relnamespace = n.oid
        WHERE {PostgresPlacement.IsFormerSchema} AND c.relname::text = $1 AND c.relkind = 'r'
        AND has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')
        AND string_to_array($2, ', ') <@
            (SELECT array_agg(attname::text) FROM pg_attribute WHERE attrelid = c.oid)
        ORDER BY array_position(current_schemas(false), n.nspname) LIMIT 1
        """;

    /// <summary>As Akka.Persistence.Sql creates them. It adds the indexes at its start.</summary>
    private static readonly Table[] Tables =
    [
        new(
            "journal",
            "created, deleted, persistence_id, sequence_number, message, manifest, identifier, "
            + "writer_uuid",
            """
            ordering bigint GENERATED ALWAYS AS IDENTITY, created bigint NOT NULL,
            deleted boolean NOT NULL, persistence_id text NOT NULL, sequence_number bigint NOT NULL,
            message bytea NOT NULL, manifest text, identifier integer, writer_uuid text,
            CONSTRAINT "PK_journal" PRIMARY KEY (ordering)
            """),
        new(
            "snapshot",
            "persistence_id, sequence_number, created, snapshot, manifest, serializer_id",
            """
            persistence_id text NOT NULL, sequence_number bigint NOT NULL, created bigint NOT NULL,
            snapshot bytea, manifest text, serializer_id integer,
            CONSTRAINT "PK_snapshot" PRIMARY KEY (persistence_id, sequence_number)
            """),
    ];

    private readonly Lock _gate = new();
    private bool? _isHome;

    /// <summary>
    /// The schema of the tables, after the first <see cref="Prepare"/>. Null stands for the role's
    /// default schema.
    /// </summary>
    public string? Schema => _isHome == true ? PostgresSchema.Name : null;

    /// <summary>Creates the schema, and moves the rows of one actor in one transaction.</summary>
    /// <exception cref="StoreException">Says what is wrong and what to do.</exception>
    public void Prepare(string persistenceId)
    {
        try
        {
            using var connection = database.Connect(_ => { });
            lock (_gate)
            {
                connection.Scalar(Begin);
                var isHome = _isHome ?? ChooseSchema(connection);
                var from = isHome ? Move(connection, persistenceId) : null;
                connection.Scalar("COMMIT");
                _isHome = isHome;
                if (from is not null)
                {
                    logger.ActorRowsMoved(persistenceId, from);
                }
            }
        }
        catch (Exception e) when (e is not StoreException)
        {
            throw database.Map(e);
        }
    }

    /// <summary>Returns the schema from which rows were moved, or null.</summary>
    private static string? Move(PostgresConnection connection, string id)
    {
        var sources = Tables
            .Select(table => (Table: table,
                Schema: (string?)connection.Scalar(FindTable, table.Name, table.Columns)))
            .Where(source => source.Schema is not null && Has(source.Schema, source.Table))
            .ToList();
        if (sources.Count == 0)
        {
            return null;
        }

        Array.ForEach(Tables, table => connection.Scalar(
            $"CREATE TABLE IF NOT EXISTS gossip.{table.Name}({table.Definition})"));

        // Two histories of one actor cannot be merged.
        if (Tables.Any(table => Has(PostgresSchema.Name, table)))
        {
            return null;
        }

        foreach (var ((name, columns, _), schema) in sources)
        {
            connection.Scalar(
                $"WITH moved AS (DELETE FROM {schema}.{name} WHERE persistence_id = $1 "
                + $"RETURNING {columns}) INSERT INTO gossip.{name}({columns}) "
                + "SELECT * FROM moved ORDER BY sequence_number",
                id);
        }

        return sources[0].Schema;

        bool Has(string schema, Table table) => connection.Scalar(
            $"SELECT 1 FROM {schema}.{table.Name} WHERE persistence_id = $1 LIMIT 1",
            id) is not null;
    }

    /// <summary>Returns false where the tables must stay in the role's default schema.</summary>
    private bool ChooseSchema(PostgresConnection connection)
    {
        var isBarred = connection.Scalar(PostgresPlacement.MayUseSchema) is not true;
        if ((isBarred || connection.Scalar(WouldHide) is true)
            && connection.Scalar(DefaultSchema) is string schema)
        {
            logger.ActorTablesStay(schema);
            return false;
        }

        if (isBarred)
        {
            throw new StoreException(
                StoreFault.ReadOnly,
                $"The role may not create tables in the database '{database.Name}'. "
                + $"{PostgresPlacement.HowToCreate}.");
        }

        if (connection.Scalar($"SELECT {HasSchema}") is not true)
        {
            connection.Scalar($"CREATE SCHEMA {PostgresSchema.Name}");
        }

        return true;
    }

    private sealed record Table(string Name, string Columns, string Definition);
}
