namespace Gossip.Actors.Storage.Postgres.Connections;

/// <summary>The statements that find and end sessions on the server.</summary>
internal static class PostgresSessions
{
    /// <summary>
    /// Lists the <c>pid</c> and the <c>key</c> of the advisory locks in this database. The server
    /// shows a key in two halves.
    /// </summary>
    public const string Locks = """
        SELECT pid, (classid::bigint << 32) | objid::bigint AS key FROM pg_locks
        WHERE locktype = 'advisory' AND objsubid = 1 AND granted
        AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
        """;

    /// <summary>
    /// Returns a statement that ends the sessions whose <c>pid</c> a query selects. Only their
    /// login role may do that, so those of another login stay.
    /// </summary>
    public static string Terminate(string query) => $"""
        DO $$
        DECLARE former text := current_setting('role');
        BEGIN
            PERFORM set_config('role', 'none', true);
            PERFORM pg_terminate_backend(pid) FROM ({query}) AS sessions;
            PERFORM set_config('role', former, true);
        EXCEPTION WHEN insufficient_privilege THEN NULL;
        END $$
        """;
}
