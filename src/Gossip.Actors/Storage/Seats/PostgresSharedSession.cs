using Npgsql;

namespace Gossip.Actors.Storage;

/// <summary>The connection through which a seat writes to the shared tables in PostgreSQL.
/// </summary>
internal sealed class PostgresSharedSession(PostgresDatabase database, SharedSeat seat)
    : PostgresWriterSession(database), ISharedSession
{
    /// <summary>Other instances wait for this one at most this long if it freezes.</summary>
    private const string IdleLimit = "SET LOCAL idle_in_transaction_session_timeout = '1s'";

    private readonly Dictionary<int, string> _queries = [];
    private int _connections;

    public SharedSeat Seat => seat;

    public Action? Reconnected { private get; set; }

    public string ReadRunMark() => (string)Scalar(SharedSchema.RunMark)!;

    public long ReadTime() => (long)Scalar($"SELECT {AppendFunction.Now}")!;

    public void LimitIdleTime() => Run(IdleLimit);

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
        if (Reconnected is { } check)
        {
            Interpose(check);
        }
    }
}
