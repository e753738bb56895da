using System.Data.Common;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.NodeSimulation;

/// <summary>
/// A connection to the tables of a seat. As with PostgreSQL, the store then has neither a tail nor
/// payload files, and a connection that has broken is opened again.
/// </summary>
/// <param name="seat">The seat.</param>
/// <param name="taken">What each statement of a writer checks; null for a reader.</param>
/// <param name="throwIfUnreachable">Runs before each statement.</param>
internal sealed class SimulatedSession(SimulatedSeat seat, Seat? taken, Action throwIfUnreachable)
    : SqlSession
{
    private SqliteSession? _connection;
    private object? _lastCommit;

    public bool HasLostCommits { get; private set; }

    /// <exception cref="StoreException">The session cannot be used.</exception>
    public SqliteSession Connection
    {
        get
        {
            throwIfUnreachable();
            if (seat.IsDeleted || (taken is not null && !seat.IsHeldBy(taken)))
            {
                throw SeatLost();
            }

            HasLostCommits |= _lastCommit is not null && _lastCommit != seat.LastCommit;
            return HasLostCommits
                ? throw new StoreException(StoreFault.Io, "The database has lost commits.")
                {
                    IsPermanent = true,
                }
                : _connection ??= SqliteSession.OpenWriter(seat.File);
        }
    }

    public static StoreException SeatLost() =>
        new(StoreFault.Locked, "This instance has lost its seat.") { IsPermanent = true };

    public override void Execute(string sql) => Connection.Execute(sql);

    public override int Change(string sql, params object?[] values) =>
        Connection.Change(sql, values);

    public override void InsertNew(string rows, object?[] values) =>
        Connection.InsertNew(rows, values);

    public override long RowId(string sql, params object?[] values) =>
        Connection.RowId(sql, values);

    public override IEnumerable<DbDataReader> Rows(string sql, params object?[] values) =>
        Connection.Rows(sql, values);

    public override void Begin(bool writes) => Connection.Begin(writes);

    public override void Commit()
    {
        Connection.Commit();
        if (taken is not null)
        {
            seat.LastCommit = _lastCommit = new();
        }
    }

    public override void Rollback() => _connection?.Rollback();

    public void Disconnect()
    {
        _connection?.Dispose();
        _connection = null;
    }

    public override void Dispose() => Disconnect();
}
