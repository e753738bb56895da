using Gossip.Actors.Threading;
using Npgsql;

namespace Gossip.Actors.Storage;

/// <summary>
/// Ends calls that will never be answered, whatever the command timeout is. When a call takes long,
/// it asks the server on a new connection whether it is working on that call. So a migration or a
/// wait for a lock can take as long as the connection string allows.
/// </summary>
/// <remarks>It uses real time, because the server does.</remarks>
internal sealed class PostgresSilenceWatch : IDisposable
{
    /// <summary>Ordinary calls take milliseconds, and a question costs a connection.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    /// <summary>With <see cref="Patience"/>, it is half of a seat's lease.</summary>
    private const int QuestionSeconds = 10;

    /// <summary>
    /// A session is silent if it has waited for this node for 10 seconds, in which even a slow link
    /// transfers the largest entry. Only the login role can see what its sessions wait for.
    /// </summary>
    private const string ListWorking = $"""
        SELECT array_agg(key) FROM ({PostgresSessions.Locks}) AS locks
        JOIN pg_stat_activity USING (pid)
        WHERE (wait_event_type = 'Client' AND state_change < now() - interval '10 s') IS NOT TRUE
        """;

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

    private static bool IsOverdue(long? timestamp) =>
        timestamp is { } then && RealTime.Clock.GetElapsedTime(then) >= Patience;

    private void CheckIfDue()
    {
        List<(PostgresConnection Connection, long? Began)> slow =
        [
            .. _connections.List()
                .Select(connection => (connection, Began: connection.CallBegan))
                .Where(call => IsOverdue(call.Began)),
        ];
        lock (_gate)
        {
            if (slow.Count > 0 && _check.IsCompleted && IsOverdue(_asked))
            {
                _asked = RealTime.Clock.GetTimestamp();
                _check = PostgresThreads.RunAsync(() => LeaveIfSilent(slow), default);
            }
        }
    }

    /// <summary>Returns whether it has abandoned connections.</summary>
    private bool LeaveIfSilent(List<(PostgresConnection Connection, long? Began)> slow)
    {
        if (FindWorking() is not { } working)
        {
            return false;
        }

        var silentSince = slow
            .Where(call => call.Connection.CallBegan == call.Began)
            .Where(call => !working.Contains(call.Connection.Token!.Value))
            .Max(call => call.Began);
        if (silentSince is { } began)
        {
            var seconds = (int)RealTime.Clock.GetElapsedTime(began).TotalSeconds;
            _connections.Leave($"its server has not answered for {seconds} seconds", began);
        }

        return silentSince is not null;
    }

    /// <summary>Returns the tokens of the sessions that work, or null if that is unknown.</summary>
    private long[]? FindWorking()
    {
        try
        {
            return Ask();
        }
        catch (Exception e)
        {
            // A full server or pool refuses new connections while the open ones work.
            var isUnreachable = PostgresErrors.Classify(e).Reaction == PostgresReaction.Reconnect
                && _connections.List().All(connection => IsOverdue(connection.Answered));
            return isUnreachable ? [] : null;
        }
    }

    private long[] Ask()
    {
        var connection = _connections.Connector.Open(QuestionSeconds);
        try
        {
            using var command = new NpgsqlCommand($"SET ROLE NONE; {ListWorking}", connection);
            command.CommandTimeout = QuestionSeconds;
            return command.ExecuteScalar() as long[] ?? [];
        }
        finally
        {
            _connections.Connector.End(connection, hasFailed: false);
        }
    }
}
