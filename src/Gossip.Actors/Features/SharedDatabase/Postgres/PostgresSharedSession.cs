using Npgsql;

namespace Gossip.Actors.Features.SharedDatabase.Postgres;

/// <summary>The connection through which a seat writes to the shared tables in PostgreSQL.
/// </summary>
internal sealed class PostgresSharedSession(PostgresDatabase database, SharedSeat seat)
    : PostgresWriterSession(database), ISharedSession
{
    /// <summary>
    /// Other instances wait for this one for a second if it freezes. A transaction that was ended
    /// for that is repeated with twice the time, so that an instance without CPU still gets
    /// through.
    /// </summary>
    private const int IdleSecondsMax = 8;

    private const string IdleTimeout = "25P03";

    private readonly Dictionary<int, string> _queries = [];
    private int _connections;
    private int _limits;
    private int _idleSeconds = 1;

    public SharedSeat Seat => seat;

    public SharedRun? ServerRun { private get; set; }

    public string ReadRunMark() => (string)Scalar(SharedSchema.RunMark)!;

    public long ReadTime() => (long)Scalar($"SELECT {AppendFunction.Now}")!;

    public void LimitIdleTime()
    {
        _limits++;
        Run($"SET LOCAL idle_in_transaction_session_timeout = '{_idleSeconds}s'");
    }

    public override void Transact(Action work)
    {
        for (var seconds = 1; ; seconds *= 2)
        {
            var (limits, isEnding) = (_limits, false);
            try
            {
                _idleSeconds = seconds;
                base.Transact(() =>
                {
                    work();
                    isEnding = true;
                });
                return;
            }
            catch (NpgsqlException e) when (limits != _limits && seconds < IdleSecondsMax
                && (e.SqlState == IdleTimeout || (!isEnding && !IsConnected)))
            {
                // The server has rolled it back.
            }
            finally
            {
                _idleSeconds = 1;
            }
        }
    }

    /// <summary>It is no query, so that it can travel with the statements that follow it.</summary>
    public void Lock(SharedLock kind, long topic) =>
        Run($"CALL {AppendFunction.Lock}(?1, ?2)", (int)kind, topic);

    public AppendResult?[] Append(IReadOnlyList<TopicAppend> appends)
    {
        var query = _queries.GetValueOrDefault(appends.Count)
            ?? (_queries[appends.Count] = AppendFunction.Query(appends.Count));
        object[] values = [.. appends.SelectMany(one => AppendFunction.ArgumentsOf(one, seat.Id))];
        if (IsInTransaction)
        {
            return Array.ConvertAll(ReadRow(query, values), AppendFunction.ResultOf);
        }

        // A failure to connect is known to have written nothing.
        _ = Connection;
        var connections = _connections;
        try
        {
            var results = Array.ConvertAll(CommitAlone(query, values), AppendFunction.ResultOf);

            // The session repeats a statement whose connection has broken, which an append allows.
            return connections == _connections || !results.Contains(null)
                ? results
                : throw new NpgsqlException("The connection was lost during the commit");
        }
        catch (Exception e) when (e is not StoreException { OutcomeUnknown: true }
            && (connections != _connections || !Database.IsKnownRollback(e)))
        {
            throw StoreException.Uncertain(Database.Name, Database.Map(e));
        }
    }

    protected override void OnConnected(PostgresConnection connection)
    {
        _connections++;
        base.OnConnected(connection);

        // Planning an append or a follow takes longer than running it.
        connection.Scalar("SET plan_cache_mode = force_generic_plan");
    }

    protected override void OnOpened()
    {
        if (ServerRun is { } run)
        {
            Interpose(run.Enter);
        }
    }
}
