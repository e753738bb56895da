using System.Data.Common;
using Gossip.Actors.Storage.Postgres;
using Gossip.Actors.Storage.Sql;
using Gossip.Actors.Storage.Sqlite;

namespace Gossip.NodeSimulation;

/// <summary>
/// A connection of one seat to the shared tables. It fails and reconnects as
/// <see cref="PostgresSession"/> does.
/// </summary>
/// <param name="file">The file with the tables.</param>
/// <param name="seat">The seat whose rows the statements select.</param>
/// <param name="route">What happens to the statements on their way.</param>
internal class OneStoreSession(string file, long seat, IDatabaseRoute route) : SqlSession
{
    private readonly Dictionary<string, string> _translated = [];
    private SqliteSession? _connection;
    private bool _isReading;

    public bool IsConnected => _connection is not null;

    protected bool IsInTransaction { get; private set; }

    protected IDatabaseRoute Route => route;

    /// <summary>The same connection, for the statements that the server runs by itself.</summary>
    protected SqliteSession Server => _connection!;

    public override void Execute(string sql) => Send().Execute(Translate(sql));

    public override int Change(string sql, params object?[] values) =>
        Send().Change(Translate(sql), values);

    public override long RowId(string sql, params object?[] values) =>
        Send().RowId(Translate(sql), values);

    public override IEnumerable<DbDataReader> Rows(string sql, params object?[] values)
    {
        var rows = Send().Rows(Translate(sql), values);
        _isReading = true;
        try
        {
            foreach (var row in rows)
            {
                yield return row;
            }
        }
        finally
        {
            _isReading = false;
        }
    }

    public override void Begin(bool writes)
    {
        Send().Begin(writes);
        IsInTransaction = true;
    }

    public override void Commit()
    {
        Send().Commit();
        IsInTransaction = false;
    }

    public override void Rollback()
    {
        _connection?.Rollback();
        IsInTransaction = false;
    }

    /// <summary>Ends the connection. The next statement outside a transaction opens another.
    /// </summary>
    public override void Dispose()
    {
        _connection?.Dispose();
        _connection = null;
    }

    /// <summary>Returns the connection on which the next statement arrives.</summary>
    protected SqliteSession Send()
    {
        if (_isReading)
        {
            throw new InvalidOperationException("PostgreSQL runs no statement within a query.");
        }

        if (!IsInTransaction)
        {
            route.LetOthersPass();
        }

        if (IsConnected && route.Breaks())
        {
            Dispose();
        }

        if (!IsConnected)
        {
            Connect();
        }

        OnSending();
        return _connection!;
    }

    /// <summary>What it throws ends the connection.</summary>
    protected virtual void OnConnected()
    {
    }

    protected virtual void OnSending()
    {
    }

    private void Connect()
    {
        if (IsInTransaction || !route.IsReachable || route.Breaks())
        {
            throw new ConnectionLostException();
        }

        _connection = SqliteSession.OpenWriter(file);
        try
        {
            OnConnected();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    private string Translate(string sql) =>
        _translated.GetValueOrDefault(sql) ?? (_translated[sql] = SeatRows.Apply(sql, seat));
}

/// <summary>The way from one instance to its database.</summary>
internal interface IDatabaseRoute
{
    bool IsReachable { get; }

    /// <summary>Decides whether a connection breaks at this moment.</summary>
    bool Breaks();

    /// <summary>Decides whether a connection breaks between a commit and its answer.</summary>
    bool LosesAnswer();

    /// <summary>Lets other instances write between two transactions of this one.</summary>
    void LetOthersPass();
}

/// <summary>The way of a check, which no fault affects.</summary>
internal sealed class SteadyRoute : IDatabaseRoute
{
    public bool IsReachable => true;

    public bool Breaks() => false;

    public bool LosesAnswer() => false;

    public void LetOthersPass()
    {
    }
}

/// <summary>Stands for the error of the driver.</summary>
internal sealed class ConnectionLostException() : DbException("The database cannot be reached.");
