using System.Data.Common;

namespace Gossip.Actors.Storage.Sql;

/// <summary>
/// One connection to a database, for one thread at a time. Statements are those that SQLite and
/// PostgreSQL both read, with parameters ?1, ?2 … and with <c>greatest</c> and <c>least</c>.
/// </summary>
internal abstract class SqlSession : IDisposable
{
    private static readonly HotRow Meta = HotRow.Upsert("meta", ["key"], "value");

    /// <summary>Null where all payloads are in their rows.</summary>
    public virtual IPayloadFiles? Files => null;

    /// <summary>What follows FROM to find the entries whose ids are from ?1 to ?2.</summary>
    public virtual string EntriesById =>
        $"entries WHERE {SeatRows.InTopicAnd}id BETWEEN ?1 AND ?2";

    /// <summary>A condition for the keys of the table <c>meta</c> that have a constant prefix.
    /// </summary>
    public virtual string KeyStartsWith(string prefix) => $"{SeatRows.And}key LIKE '{prefix}%'";

    /// <summary>Raises the version of a node's own store, in the open transaction.</summary>
    public virtual void MarkPartlyErased() => Run(
        $"UPDATE meta SET value = '{PostgresSchema.PartlyErasedVersion}' "
        + $"WHERE {SeatRows.And}key = 'schema' AND value = '{PostgresSchema.Version}'");

    /// <summary>Runs statements once, without preparing them.</summary>
    public abstract void Execute(string sql);

    /// <summary>
    /// Runs a statement. In a transaction it may wait for others to travel with; it runs, and
    /// fails, with the next answer or <see cref="Flush"/> at the latest.
    /// </summary>
    public virtual void Run(string sql, params object?[] values) => Change(sql, values);

    /// <summary>Inserts rows, except those whose key exists.</summary>
    /// <param name="rows">What follows INSERT INTO.</param>
    /// <param name="values">The parameters.</param>
    public virtual void InsertNew(string rows, object?[] values) =>
        Run($"INSERT INTO {rows} ON CONFLICT DO NOTHING", values);

    /// <summary>Runs the statements that wait.</summary>
    public virtual void Flush()
    {
    }

    /// <summary>Runs a statement, and returns how many rows changed.</summary>
    public abstract int Change(string sql, params object?[] values);

    /// <summary>Inserts a row, and returns the <c>number</c> that it got.</summary>
    public abstract long RowId(string sql, params object?[] values);

    public abstract IEnumerable<DbDataReader> Rows(string sql, params object?[] values);

    /// <summary>The rows that fit a page, of a query whose first column is <c>size</c>.</summary>
    public virtual IEnumerable<DbDataReader> Page(
        string sql, int rowsMax, int bytesMax, params object?[] values) =>
        Rows(sql, values).Page(row => row.GetInt64(0), rowsMax, bytesMax);

    public object? Scalar(string sql, params object?[] values) =>
        Rows(sql, values).Select(row => row.IsDBNull(0) ? null : row.GetValue(0)).FirstOrDefault();

    /// <summary>Begins a transaction; one that only reads sees one state throughout.</summary>
    public abstract void Begin(bool writes);

    public abstract void Commit();

    /// <summary>Rolls back the transaction, unless the database has ended it by itself.</summary>
    public abstract void Rollback();

    /// <summary>Does all of the work or none, even when the process dies.</summary>
    public virtual void Transact(Action work)
    {
        Begin(writes: true);
        try
        {
            work();
            Commit();
        }
        catch
        {
            Rollback();
            throw;
        }
    }

    /// <summary>Reads a value that the store keeps about itself; null when there is none.</summary>
    public string? GetMeta(string key) =>
        Rows($"SELECT value FROM meta WHERE {SeatRows.And}key = ?1", key)
            .Select(row => row.IsDBNull(0) ? null : row.GetText(0)).FirstOrDefault();

    public void SetMeta(string key, string? value) => Meta.Write(this, key, value);

    public void DeleteMeta(string key) =>
        Run($"DELETE FROM meta WHERE {SeatRows.And}key = ?1", key);

    public abstract void Dispose();
}
