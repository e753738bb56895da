namespace Gossip.Actors.Storage.Sql;

/// <summary>Statements for a row that is rewritten all the time.</summary>
/// <remarks>
/// While another session holds a snapshot, as during a backup, PostgreSQL keeps every version of a
/// row, and a search by key visits all of them. An index lists equal keys in the order of their
/// pages, and the current version is usually on the last one. So these statements search backward,
/// and stop at the first version that is visible. Only their cost depends on that order.
/// </remarks>
internal sealed class HotRow
{
    /// <summary>
    /// The planner does not count old versions, and would read all of them in a table that has few
    /// rows. The scans that it cannot avoid then look so expensive that it would compile them.
    /// </summary>
    public const string PlannerSetup = "SET enable_seqscan = off; SET enable_bitmapscan = off; "
        + "SELECT set_config('jit', 'off', false) WHERE current_setting('jit', true) IS NOT NULL";

    private readonly string _plain;
    private readonly string _forVersions;

    /// <summary>
    /// The second statement runs only if the first has changed nothing, because the row is missing
    /// or another transaction has just changed it.
    /// </summary>
    private HotRow(
        string table, string scope, string[] key, string changes, string plain, string fallback)
    {
        var (last, parameter) = (key[^1], $"?{key.Length}");
        var prefix = string.Concat(key[..^1].Select((column, i) => $"{column} = ?{i + 1} AND "));
        var current = $"SELECT ctid FROM {table} WHERE {scope}{prefix}{Find(last, parameter)}";
        var direct = $"UPDATE {table} SET {changes} WHERE ctid = ({current}) RETURNING 1";
        (_plain, _forVersions) = (plain, $"WITH direct AS ({direct}) {fallback}");
    }

    /// <summary>Describes the update of the row whose <c>number</c> is the first parameter.
    /// </summary>
    public static HotRow Update(string table, string changes)
    {
        var plain = $"UPDATE {table} SET {changes} WHERE number = ?1";
        return new(
            table, "", ["number"], changes, plain, $"{plain} AND NOT EXISTS(SELECT FROM direct)");
    }

    /// <summary>
    /// Describes an insert or update of one of the <see cref="SeatRows"/>. The parameters are the
    /// key and then the columns.
    /// </summary>
    public static HotRow Upsert(string table, string[] key, params string[] columns)
    {
        string[] all = [.. key, .. columns];
        var parameters = SeatRows.Value + string.Join(", ", all.Select((_, i) => $"?{i + 1}"));
        var changes = string.Join(", ", columns.Select((c, i) => $"{c} = ?{key.Length + i + 1}"));
        var insert = $"INSERT INTO {table}({SeatRows.Column}{string.Join(", ", all)})";
        var update =
            $"ON CONFLICT({SeatRows.Column}{string.Join(", ", key)}) DO UPDATE SET {changes}";
        return new(
            table, SeatRows.And, key, changes, $"{insert} VALUES({parameters}) {update}",
            $"{insert} SELECT {parameters} WHERE NOT EXISTS(SELECT FROM direct) {update}");
    }

    /// <summary>
    /// Returns the end of a query that selects a row by the last column of a unique index. With an
    /// equals sign, the planner would ignore the order.
    /// </summary>
    public static string Find(string column, string value) =>
        $"{column} BETWEEN {value} AND {value} ORDER BY {column} DESC LIMIT 1";

    /// <summary>Returns a query for PostgreSQL that finds many such rows, one in each step.
    /// </summary>
    /// <param name="table">The table.</param>
    /// <param name="condition">Fixes the first columns of a unique index.</param>
    /// <param name="key">The remaining columns of that index.</param>
    /// <param name="others">The other columns of the result.</param>
    public static string FindAll(string table, string condition, string key, string others)
    {
        var columns = key.Split(", ");
        var select = $"SELECT {key}, {others} FROM {table} WHERE {condition}";
        var last = $"ORDER BY {string.Join(", ", columns.Select(c => $"{c} DESC"))} LIMIT 1";
        var previous = string.Join(", ", columns.Select(column => $"w.{column}"));
        return $"""
            WITH RECURSIVE walk AS (({select} {last}) UNION ALL SELECT earlier.* FROM walk w
                CROSS JOIN LATERAL ({select} AND ({key}) < ({previous}) {last}) earlier)
            SELECT * FROM walk
            """;
    }

    public void Write(SqlSession session, params object?[] values) =>
        session.Run(session is PostgresSession ? _forVersions : _plain, values);
}
