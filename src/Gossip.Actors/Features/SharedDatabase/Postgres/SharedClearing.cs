using Gossip.Actors.Features.SharedDatabase.Registry;

namespace Gossip.Actors.Features.SharedDatabase.Postgres;

/// <summary>Deletes all that a network has in the tables that the seats share.</summary>
internal static class SharedClearing
{
    private const string Schema = SeatSchema.Name;

    /// <summary>
    /// What tells the network of a row. Each entry needs the rows that only later ones delete.
    /// </summary>
    private static readonly (string Column, string Values)[] Owners =
    [
        ("log", $"SELECT l.number FROM {Schema}.logs l JOIN {Schema}.topics t "
            + "ON t.number = l.topic WHERE t.network = ?1"),
        ("topic", $"SELECT number FROM {Schema}.topics WHERE network = ?1"),
        ("seat", $"SELECT id FROM {Schema}.seats WHERE network = ?1 "
            + $"UNION SELECT seat FROM {Schema}.former_seats WHERE network = ?1"),
        ("network", "?1"),
    ];

    /// <summary>Call it in a transaction, before the network's seats are deleted.</summary>
    public static void Clear(SqlSession session, string network)
    {
        // Unlike a deletion, this takes no time for a large copy, and frees its space at once.
        if (session.Scalar(
            $"SELECT 1 FROM {Schema}.networks WHERE name <> ?1 LIMIT 1", network) is null)
        {
            var all = Owners.SelectMany(owner => FindTables(session, owner.Column)).Distinct();
            session.Execute(
                "DO $$ BEGIN SET LOCAL lock_timeout = '25s'; "
                + $"TRUNCATE {string.Join(", ", all)}; END $$");
            return;
        }

        foreach (var (column, values) in Owners)
        {
            FindTables(session, column).ForEach(
                table => session.Run($"DELETE FROM {table} WHERE {column} IN ({values})", network));
        }
    }

    private static List<string> FindTables(SqlSession session, string column) =>
    [
        .. session
            .Rows(
                "SELECT relname::text FROM pg_class JOIN pg_attribute ON attrelid = pg_class.oid "
                + $"WHERE relnamespace = '{Schema}'::regnamespace AND attname::text = ?1",
                column)
            .Select(row => row.GetString(0)).Intersect(SharedSchema.Tables)
            .Select(table => $"{Schema}.{table}"),
    ];
}
