using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Storage;

/// <summary>Finds the publications of logical replication that export the seats.</summary>
internal static class SeatPublications
{
    /// <summary>More names would make the message unreadable.</summary>
    private const int NamedTablesMax = 20;

    /// <summary>Selects each publication with its other tables.</summary>
    private const string Find = $"""
        SELECT quote_ident(pubname), coalesce(
            array_agg(format('%I.%I', schemaname, tablename) ORDER BY schemaname, tablename)
                FILTER (WHERE schemaname <> '{SeatSchema.Name}'),
            ARRAY['YOUR_TABLES'])
        FROM pg_publication_tables GROUP BY pubname
        HAVING bool_or(schemaname = '{SeatSchema.Name}')
        """;

    public static void Report(SqlSession session, ILogger logger)
    {
        foreach (var row in session.Rows(Find))
        {
            var name = row.GetString(0);
            var remedy = $"BEGIN; DROP PUBLICATION {name}; CREATE PUBLICATION {name} FOR "
                + $"{Describe(row.GetFieldValue<string[]>(1))}; COMMIT;";
            logger.SchemaPublished(name, remedy);
        }
    }

    /// <summary>The short form needs PostgreSQL 15.</summary>
    private static string Describe(string[] tables) => tables.Length <= NamedTablesMax
        ? $"TABLE {string.Join(", ", tables)}"
        : "TABLES IN SCHEMA "
            + string.Join(", ", tables.Select(table => table.Split('.')[0]).Distinct());
}
