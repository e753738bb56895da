using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Storage.Postgres;

/// <summary>Applies the <see cref="CopyGuard"/> to the store of one node.</summary>
internal static class PostgresEnvironments
{
    private const string Mark = "environment ";

    /// <summary>Returns the row of <c>meta</c> to write once the store is this node's.</summary>
    /// <exception cref="GossipException">store-copied.</exception>
    public static (string Key, string Value) Check(
        SqlSession session, string address, CopyGuard guard, ILogger? logger)
    {
        var records = session.Rows("SELECT key, value FROM meta WHERE starts_with(key, ?1)", Mark)
            .Select(row => (row.GetText(0)[Mark.Length..], row.GetText(1))).ToList();
        var (name, signs, choice) = guard.Judge(
            address, (string)session.Scalar(CopyGuard.IdentifyInPostgres("?1"), "meta")!, records);
        if (choice == CopyChoice.Clear)
        {
            var tables = PostgresSchema.TablesOf(PostgresSchema.Version).Except(["meta"])
                .Concat(SqlKeyIndex.Tables);
            session.Transact(() => session.Execute(
                $"TRUNCATE {string.Join(", ", tables)}; DELETE FROM meta WHERE key <> 'schema'; "
                + "DROP TABLE IF EXISTS gossip.journal, gossip.snapshot"));
            logger?.CopyCleared(address);
        }
        else if (choice == CopyChoice.Keep)
        {
            // The copy is handed over to this node's data directory and environment.
            session.Transact(() => session.Run(
                "DELETE FROM meta WHERE key = 'owner' OR starts_with(key, ?1)", Mark));
        }

        return (Mark + name, signs);
    }
}
