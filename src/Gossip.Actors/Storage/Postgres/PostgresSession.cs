using System.Data.Common;
using Npgsql;

namespace Gossip.Actors.Storage.Postgres;

/// <summary>
/// A connection to PostgreSQL. The statements of a transaction travel together, so that a commit of
/// any size takes two round trips. A connection that broke between transactions is made anew.
/// </summary>
internal class PostgresSession(PostgresDatabase database) : SqlSession
{
    private readonly List<(string Sql, object?[] Values)> _waiting = [];
    private PostgresConnection? _connection;
    private Transaction _transaction;
    private bool _isCollecting;

    private enum Transaction
    {
        None,

        /// <summary>The server knows nothing of it yet.</summary>
        Waiting,

        Open,
    }

    public bool IsConnected => _connection?.IsUsable == true;

    protected PostgresDatabase Database => database;

    protected bool IsInTransaction => _transaction != Transaction.None;

    /// <inheritdoc cref="PostgresDatabase.CreateWriteCheck"/>
    protected string? WriteCheck { get; set; }

    /// <summary>Replaces the command timeout of the connection string.</summary>
    protected virtual int? TimeoutSeconds => null;

    public override void Execute(string sql)
    {
        Flush();
        Connection.Scalar(Translate(sql));
        OnExecuted();
    }

    public override void Run(string sql, params object?[] values)
    {
        _waiting.Add((sql, values));
        if (_transaction == Transaction.None && !_isCollecting)
        {
            Flush();
        }
    }

    public override void Flush()
    {
        if (_waiting.Count > 0)
        {
            Send(batch => batch.ExecuteNonQuery());
            OnExecuted();
        }
    }

    public override int Change(string sql, params object?[] values)
    {
        _waiting.Add((sql, values));
        var changed = Send(batch =>
        {
            batch.ExecuteNonQuery();
            return batch.BatchCommands[^1].RecordsAffected;
        });
        OnExecuted();
        return changed;
    }

    public override long RowId(string sql, params object?[] values) =>
        (long)Scalar($"{sql} RETURNING number", values)!;

    /// <summary>The driver skips the statements before it, which are not queries.</summary>
    public override IEnumerable<DbDataReader> Rows(string sql, params object?[] values)
    {
        _waiting.Add((sql, values));
        var reader = Send(batch => batch.ExecuteReader());
        var connection = _connection!;
        Func<bool> readRow = reader.Read;
        try
        {
            while (connection.Call(readRow))
            {
                yield return reader;
            }
        }
        finally
        {
            connection.Call(reader.Dispose);
        }
    }

    /// <summary>The server ends the page: it would send all rows, read or not.</summary>
    public override IEnumerable<DbDataReader> Page(
        string sql, int rowsMax, int bytesMax, params object?[] values) => base.Page(
            "SELECT * FROM (SELECT *, sum(size) OVER (ROWS UNBOUNDED PRECEDING) AS total "
            + $"FROM ({sql} LIMIT ?{values.Length + 1}) AS counted) AS summed "
            + $"WHERE total = size OR total <= ?{values.Length + 2}",
            rowsMax, bytesMax, [.. values, Math.Max(rowsMax, 0), bytesMax]);

    public override void Begin(bool writes)
    {
        _transaction = Transaction.Waiting;
        Run($"BEGIN ISOLATION LEVEL {(writes ? "READ COMMITTED" : "REPEATABLE READ")}");
    }

    public override void Commit()
    {
        EnsureBegun();
        Change("COMMIT");
        _transaction = Transaction.None;
    }

    /// <summary>Ends the connection if it cannot be told: the server then rolls back.</summary>
    public override void Rollback()
    {
        _waiting.Clear();
        try
        {
            if (_transaction == Transaction.Open && IsConnected)
            {
                Change("ROLLBACK");
            }
        }
        catch (NpgsqlException)
        {
            Dispose();
        }

        _transaction = Transaction.None;
    }

    public override void Dispose()
    {
        _connection?.Dispose();
        _connection = null;
    }

    /// <summary>Sends the beginning of the transaction: it may be repeated, and a COMMIT not.
    /// </summary>
    protected void EnsureBegun()
    {
        if (_transaction == Transaction.Waiting)
        {
            Flush();
        }
    }

    /// <summary>
    /// Returns the one row of a query, after the server has ended the batch. Outside a transaction,
    /// the query commits together with the statements that run before it.
    /// </summary>
    protected object[] ReadRow(string sql, object[] values, Action? before = null)
    {
        _isCollecting = true;
        before?.Invoke();
        _isCollecting = false;
        _waiting.Add((sql, values));
        var row = Send(batch =>
        {
            using var reader = batch.ExecuteReader();
            reader.Read();
            var columns = new object[reader.FieldCount];
            reader.GetValues(columns);

            // Closing the reader would also wait for the commit, but would hide its timeout.
            reader.NextResult();
            return columns;
        });
        OnExecuted();
        return row;
    }

    /// <summary>Runs work on a new connection, before the statements that wait for it.</summary>
    protected virtual void Interpose(Action work)
    {
        var (waiting, transaction) = (_waiting.ToArray(), _transaction);
        _waiting.Clear();
        _transaction = Transaction.None;
        try
        {
            work();
        }
        catch
        {
            Dispose();
            throw;
        }
        finally
        {
            _waiting.Clear();
            _waiting.AddRange(waiting);
            _transaction = transaction;
        }
    }

    /// <summary>Called after <see cref="OnConnected"/>, when the session has the connection.
    /// </summary>
    protected virtual void OnOpened()
    {
    }

    /// <inheritdoc cref="PostgresDatabase.Translate"/>
    protected virtual string Translate(string sql) => database.Translate(sql);

    /// <summary>Prepares each new connection; what it throws ends that connection.</summary>
    protected virtual void OnConnected(PostgresConnection connection)
    {
    }

    /// <summary>Called before a transaction, and before each statement outside of one.</summary>
    protected virtual void OnBeginning(PostgresConnection connection)
    {
    }

    /// <summary>Called after statements that return no rows, and so may have committed.</summary>
    protected virtual void OnExecuted()
    {
    }

    /// <summary>Opens a new one if that is necessary and possible.</summary>
    protected PostgresConnection Connection
    {
        get
        {
            if (!IsConnected)
            {
                Dispose();
                _connection = _transaction == Transaction.Open
                    ? throw new NpgsqlException(
                        "The connection was closed during a transaction", new IOException())
                    : database.Connect(OnConnected);
                OnOpened();
            }

            if (_transaction != Transaction.Open)
            {
                OnBeginning(_connection!);
            }

            return _connection!;
        }
    }

    /// <summary>
    /// Sends what waits. A statement outside a transaction reads, or sets a value, so it may be
    /// repeated like the beginning of one: an idle connection does not notice that it was ended.
    /// </summary>
    private T Send<T>(Func<NpgsqlBatch, T> execute)
    {
        var mayRepeat = IsConnected && _transaction != Transaction.Open;
        try
        {
            return SendOnce(execute);
        }
        catch (NpgsqlException) when (mayRepeat && !IsConnected)
        {
            return SendOnce(execute);
        }
        finally
        {
            _waiting.Clear();
            _transaction = _transaction == Transaction.None ? Transaction.None : Transaction.Open;
        }
    }

    private T SendOnce<T>(Func<NpgsqlBatch, T> execute)
    {
        var connection = Connection;
        var batch = CreateBatch(connection);
        return connection.Call(() => execute(batch));
    }

    private NpgsqlBatch CreateBatch(PostgresConnection connection)
    {
        var batch = new NpgsqlBatch(connection.Driver);
        batch.Timeout = TimeoutSeconds ?? batch.Timeout;
        foreach (var (sql, values) in _waiting)
        {
            var command = new NpgsqlBatchCommand(Translate(sql).Replace('?', '$'));
            Array.ForEach(values, value => command.Parameters.Add(ParameterOf(value)));
            batch.BatchCommands.Add(command);
        }

        // A batch without BEGIN is a transaction too.
        if (WriteCheck is not null && _transaction != Transaction.Open)
        {
            var index = _transaction == Transaction.Waiting ? 1 : 0;
            batch.BatchCommands.Insert(index, new NpgsqlBatchCommand(WriteCheck));
        }

        return batch;
    }

    private static NpgsqlParameter ParameterOf(object? value) =>
        new() { Value = value is string text ? PostgresText.Escape(text) : value ?? DBNull.Value };
}
