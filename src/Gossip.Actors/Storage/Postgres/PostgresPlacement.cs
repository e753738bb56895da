namespace Gossip.Actors.Storage.Postgres;

/// <summary>
/// Chooses the schema of a store. Behind a pooler that ignored its search path, release 50a6274
/// created its tables in the role's default schema. Such a store is moved to <c>gossip</c>.
/// </summary>
internal static class PostgresPlacement
{
    /// <summary>Whether this role can use the schema <c>gossip</c>, or create it.</summary>
    public const string MayUseSchema = """
        SELECT coalesce(
            (SELECT has_schema_privilege(oid, 'USAGE') AND has_schema_privilege(oid, 'CREATE')
                FROM pg_namespace WHERE nspname = 'gossip'),
            has_database_privilege(current_database(), 'CREATE'))
        """;

    /// <summary>A condition for the schemas <c>n</c> where 50a6274 could create tables.</summary>
    public const string IsFormerSchema =
        "n.nspname <> 'gossip' AND n.nspname = ANY(current_schemas(false) || 'public'::name)";

    /// <summary>Only a superuser can give a schema to a role of which it is not a member.</summary>
    public const string HowToCreate = "Have an administrator run: GRANT ROLE_OF_THE_NODE TO "
        + "CURRENT_USER; CREATE SCHEMA gossip AUTHORIZATION ROLE_OF_THE_NODE";

    private const string Home = PostgresSchema.Name;

    /// <summary>
    /// A store is created in one transaction, so all its first tables are there. An application
    /// may have some of these names, but not all of them, and not this column.
    /// </summary>
    private const string FindStore = $"""
        SELECT quote_ident(n.nspname) FROM pg_namespace n
        WHERE {IsFormerSchema}
        AND (SELECT count(*) FROM pg_class
            WHERE relnamespace = n.oid AND relkind = 'r' AND relname::text = ANY(?1))
            = cardinality(?1)
        AND EXISTS (SELECT 1 FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid
            WHERE c.relnamespace = n.oid AND c.relname = 'topics' AND a.attname = 'taken_back')
        ORDER BY array_position(current_schemas(false), n.nspname) LIMIT 1
        """;

    /// <summary>Runs in the transaction of the migration, and sets its search path.</summary>
    /// <param name="session">The writer, which holds the lock.</param>
    /// <param name="database">The name of the database, for errors.</param>
    /// <param name="epoch">What the store that this node closed last has as its epoch.</param>
    /// <returns>The schema to use, and what the operator should know.</returns>
    public static (string Schema, string? Notice) Settle(
        SqlSession session, string database, string? epoch)
    {
        session.Execute("SET LOCAL search_path TO DEFAULT");
        var former = (string?)session.Scalar(FindStore, (object)PostgresSchema.TablesOf(1));
        (string Schema, string? Notice) place =
            former is null ? (Home, null) : Choose(session, database, former, epoch);
        if (place.Schema == Home)
        {
            CreateSchema(session, database);
        }

        session.Execute($"SET search_path TO {place.Schema}");
        return place;
    }

    private static (string, string?) Choose(
        SqlSession session, string database, string former, string? epoch)
    {
        var version = PostgresSchema.VersionIn(session, Home, database);
        if (version > 0 && IsUnused(session, former))
        {
            return (Home, null);
        }

        if (version > 0 && !IsUnused(session, Home))
        {
            var both = $"The schemas {Home} and {former} both contain a store with entries";
            var left = session.Scalar($"SELECT value FROM {Home}.meta WHERE key = 'epoch'");

            // A migrated store was chosen at an earlier start.
            return version > 1 || (epoch is not null && epoch.Equals(left))
                ? (Home, $"{both}. The node uses {Home}, as it did before. Back up and drop the "
                    + $"node's tables in {former}.")
                : throw new StoreException(
                    StoreFault.Io,
                    $"{both}. To use {former}, run: ALTER SCHEMA {Home} RENAME TO {Home}_old. To "
                    + $"use {Home}, run: ALTER TABLE {former}.meta RENAME TO meta_old.");
        }

        if (session.Scalar(MayUseSchema) is not true)
        {
            return (former, $"The node's tables stay in the schema {former}, because its role may "
                + $"not use or create the schema {Home}. {HowToCreate}.");
        }

        CreateSchema(session, database);
        foreach (var table in PostgresSchema.TablesOf(version))
        {
            session.Execute($"DROP TABLE {Home}.{table}");
        }

        var formerVersion = PostgresSchema.VersionIn(session, former, database);
        foreach (var table in PostgresSchema.TablesOf(formerVersion))
        {
            session.Execute($"ALTER TABLE {former}.{table} SET SCHEMA {Home}");
        }

        return (Home, $"The node's tables were moved from the schema {former} to {Home}. Check "
            + "that your backups include that schema.");
    }

    /// <summary>Whether a store never had an entry, and has no decision of an operator.</summary>
    private static bool IsUnused(SqlSession session, string schema) => session.Scalar(
        $"SELECT 1 FROM {schema}.logs WHERE head > 0 UNION ALL SELECT 1 FROM {schema}.entries "
        + $"UNION ALL SELECT 1 FROM {schema}.policies UNION ALL SELECT 1 FROM {schema}.erasures "
        + $"UNION ALL SELECT 1 FROM {schema}.exclusions LIMIT 1") is null;

    /// <summary>IF NOT EXISTS would need the right to create it, also where it exists.</summary>
    private static void CreateSchema(SqlSession session, string database)
    {
        if (session.Scalar($"SELECT 1 FROM pg_namespace WHERE nspname = '{Home}'") is null)
        {
            PostgresTables.CreateSchema(session, $"CREATE SCHEMA {Home}", database);
        }
    }
}
