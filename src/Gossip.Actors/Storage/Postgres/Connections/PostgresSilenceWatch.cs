using Npgsql;

namespace Gossip.Actors.Storage.Postgres.Connections;

/// <summary>
/// Ends calls that will never be answered, whatever the command timeout is. When a call takes long,
/// it asks the server on a new connection whether it is working on that call. So a migration or a
/// wait for a lock can take as long as the connection string allows.
/// </summary>
/// <remarks>It uses real time, because the server does.</remarks>
internal sealed class PostgresSilenceWatch : IDisposable
{
    /// <summary>With <see cref="Patience"/>, it leaves a third of a seat's lease to reconnect.
    /// </summary>
    private const int QuestionSeconds = 10;

    /// <summary>A session is silent if it has waited for this node throughout the call.</summary>
    private const string ListWorking = $"""
        SELECT array_agg(key) FROM ({PostgresSessions.Locks}) AS locks
        JOIN pg_stat_activity USING (pid)
        WHERE (wait_event_type = 'Client' AND state_change < now() - interval '9 s') IS NOT TRUE
        """;

    /// <summary>Even a slow link transfers the largest entry in this time.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>The longest call about which a full server or pool gives no information.</summary>
    private static readonly TimeSpan UnexplainedMax = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    private readonly PostgresConnections _connections;
    private readonly ITimer _timer;
    private readonly Lock _gate = new();
    private Task _check = Task.CompletedTask;
    private long _asked;

    public PostgresSilenceWatch(PostgresConnections connections)
    {
        _connections = connections;
        _timer = RealTime.Clock.CreateTimer(_ => CheckIfDue(), null, Tick, Tick);
    }

    public void Dispose() => _timer.Dispose();

    private static TimeSpan Since(long timestamp) => RealTime.Clock.GetElapsedTime(timestamp);

    private void CheckIfDue()
    {
        List<SlowCall> slow =
        [
            .. from connection in _connections.List()
               let began = connection.CallBegan
               where began is not null && Since(began.Value) >= Patience
               select new SlowCall(connection, began.Value),
        ];
        lock (_gate)
        {
            if (slow.Count > 0 && _check.IsCompleted && Since(_asked) >= Patience / 2)
            {
                _asked = RealTime.Clock.GetTimestamp();
                _check = PostgresThreads.RunAsync(() => LeaveIfSilent(slow), default);
            }
        }
    }

    /// <summary>Returns whether it has abandoned connections.</summary>
    private bool LeaveIfSilent(List<SlowCall> slow)
    {
        var answer = AskServer();
        var silent = slow.FindAll(call => call.Connection.CallBegan == call.Began
            && (answer.IsKnown
                ? !answer.Working.Contains(call.Connection.Token!.Value)
                : Since(call.Began) >= UnexplainedMax));
        if (silent.Count == 0)
        {
            return false;
        }

        var began = silent.Max(call => call.Began);
        var reason = $"its server has not answered for {(int)Since(began).TotalSeconds} seconds";
        _connections.Leave(reason, began, answer.Working);
        return true;
    }

    private Answer AskServer()
    {
        if (_connections.List().Length >= PostgresConnections.CountMax)
        {
            return HasAnyAnswered() ? Answer.Unknown : Answer.Silent;
        }

        using var untraced = UntracedScope.Enter();
        NpgsqlConnection connection;
        try
        {
            connection = _connections.Connector.Open(QuestionSeconds);
        }
        catch (Exception e) when (e is NpgsqlException or StoreException)
        {
            // A server that refuses a login, or answers other connections, is not silent.
            return e is PostgresException || HasAnyAnswered() ? Answer.Unknown : Answer.Silent;
        }

        try
        {
            // Only the login role can see what its sessions wait for.
            using var command = new NpgsqlCommand($"SET ROLE NONE; {ListWorking}", connection);
            command.CommandTimeout = QuestionSeconds;
            return new(IsKnown: true, command.ExecuteScalar() as long[] ?? []);
        }
        catch (Exception)
        {
            // A full pooler accepts a connection, and then lets its statements wait.
            return Answer.Unknown;
        }
        finally
        {
            _connections.Connector.End(connection, hasFailed: false);
        }
    }

    private bool HasAnyAnswered() =>
        _connections.List().Any(connection => Since(connection.Answered) < Patience);

    private sealed record SlowCall(PostgresConnection Connection, long Began);

    /// <param name="IsKnown">False if the server lives, but has not taken the question.</param>
    /// <param name="Working">The tokens of the sessions that work on a call.</param>
    private sealed record Answer(bool IsKnown, long[] Working)
    {
        public static readonly Answer Unknown = new(IsKnown: false, []);
        public static readonly Answer Silent = new(IsKnown: true, []);
    }
}
