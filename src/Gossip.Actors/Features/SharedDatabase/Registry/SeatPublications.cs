using System.Data.Common;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.SharedDatabase.Registry;

/// <summary>Finds the publications of logical replication that export the seats.</summary>
internal static class SeatPublications
{
    private const string Schema = SeatSchema.Name;

    /// <summary>
    /// Selects the name, whether it is for all tables, the seats' tables that it names, its other
    /// tables and their schemas, its options, and whether the server can publish a schema.
    /// </summary>
    private const string Find = $"""
        SELECT quote_ident(p.pubname), puballtables,
            (SELECT string_agg(prrelid::regclass::text, ', ') FROM pg_publication_rel
                JOIN pg_class c ON c.oid = prrelid
                WHERE prpubid = p.oid AND relnamespace = '{Schema}'::regnamespace),
            others.tables, others.schemas,
            format('publish = %L', concat_ws(', ',
                CASE WHEN pubinsert THEN 'insert' END, CASE WHEN pubupdate THEN 'update' END,
                CASE WHEN pubdelete THEN 'delete' END, CASE WHEN pubtruncate THEN 'truncate' END))
            || CASE WHEN to_jsonb(p) ->> 'pubviaroot' = 'true'
                THEN ', publish_via_partition_root = true' ELSE '' END,
            current_setting('server_version_num')::integer >= 150000
        FROM pg_publication p CROSS JOIN LATERAL (
            SELECT string_agg(format('%I.%I', schemaname, tablename), ', ') AS tables,
                string_agg(DISTINCT quote_ident(schemaname), ', ') AS schemas
            FROM pg_publication_tables
            WHERE pubname = p.pubname AND schemaname <> '{Schema}') AS others
        WHERE p.pubname IN (SELECT pubname FROM pg_publication_tables WHERE schemaname = '{Schema}')
        """;

    public static void Report(SqlSession session, ILogger logger)
    {
        foreach (var row in session.Rows(Find))
        {
            var name = row.GetString(0);
            var remedy = row.GetBoolean(1) ? Replace(name, row) : Narrow(name, row);
            logger.SchemaPublished(name, remedy);
        }
    }

    /// <summary>A publication for all tables cannot be changed.</summary>
    private static string Replace(string name, DbDataReader row)
    {
        var contents = row.GetBoolean(6)
            ? $"FOR TABLES IN SCHEMA {row.GetValue(4) as string ?? "public"} "
            : row.GetValue(3) is string tables ? $"FOR TABLE {tables} "
            : "";
        return $"BEGIN; DROP PUBLICATION {name}; CREATE PUBLICATION {name} {contents}"
            + $"WITH ({row.GetString(5)}); COMMIT;";
    }

    private static string Narrow(string name, DbDataReader row) => row.GetValue(2) is string tables
        ? $"ALTER PUBLICATION {name} DROP TABLE {tables};"
        : $"ALTER PUBLICATION {name} DROP TABLES IN SCHEMA {Schema};";
}
