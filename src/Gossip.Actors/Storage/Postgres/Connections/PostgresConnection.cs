using System.Data;
using System.Net.Sockets;
using Npgsql;

namespace Gossip.Actors.Storage.Postgres.Connections;

/// <summary>
/// One of a node's <see cref="PostgresConnections"/>. One thread at a time makes calls on it, and
/// any thread can see how long a call has taken, and end it.
/// </summary>
internal sealed class PostgresConnection(
    PostgresConnections owner, NpgsqlConnection driver, long? token) : IDisposable
{
    private const long NoCall = long.MaxValue;

    private readonly Socket? _socket = NpgsqlInternals.FindSocket(driver);
    private long _callBegan = NoCall;
    private long _answered;
    private volatile string? _abandonedBecause;

    /// <summary>Send its commands through <see cref="Call"/>.</summary>
    public NpgsqlConnection Driver => driver;

    /// <summary>
    /// The key of an advisory lock by which other connections find this one's session. Behind a
    /// pooler, a process id may already belong to another client.
    /// </summary>
    public long? Token => token;

    /// <summary>Identifies the run of the server. It is null while the connection opens.</summary>
    public string? Server { get; set; }

    public bool IsUsable => _abandonedBecause is null && driver.State == ConnectionState.Open;

    public bool IsAbandoned => _abandonedBecause is not null;

    /// <summary>The timestamp at which the running call began.</summary>
    public long? CallBegan => Volatile.Read(ref _callBegan) is var began and not NoCall
        ? began
        : null;

    /// <summary>The timestamp at which a call last succeeded.</summary>
    public long Answered => Volatile.Read(ref _answered);

    /// <summary>Runs statements, and returns the first value of the first result.</summary>
    public object? Scalar(string sql, params object[] values)
    {
        using var command = new NpgsqlCommand(sql, driver);
        Array.ForEach(values, value => command.Parameters.Add(new() { Value = value }));
        return Call(() =>
        {
            using var reader = command.ExecuteReader();
            var value = reader.Read() && !reader.IsDBNull(0) ? reader.GetValue(0) : null;
            while (reader.NextResult())
            {
                // Closing the reader would also wait for these, but would hide their timeouts.
            }

            return value;
        });
    }

    /// <summary>Runs a method of the driver that may wait for the server.</summary>
    /// <exception cref="NpgsqlException">Also stands for every loss of the connection.</exception>
    public T Call<T>(Func<T> call)
    {
        using var untraced = UntracedScope.Enter();
        var began = RealTime.Clock.GetTimestamp();
        Volatile.Write(ref _callBegan, began);
        try
        {
            var result = call();
            if (IsUsable)
            {
                Volatile.Write(ref _answered, RealTime.Clock.GetTimestamp());
                owner.NoteAnswer();
            }

            return result;
        }
        catch (Exception e) when (e is not (PostgresException or StoreException) && IsAbandoned)
        {
            throw new NpgsqlException(
                $"The node closed the connection, because {_abandonedBecause}", e);
        }
        catch (NpgsqlException e)
        {
            owner.NoteFailure(this, e, began);
            throw;
        }
        catch (Exception e) when (e is not StoreException && !IsUsable)
        {
            // Npgsql sends a batch on a second thread. If that thread notices the loss first, it
            // releases the buffers, and the caller gets an error such as NullReferenceException.
            throw new NpgsqlException("The connection was lost", e);
        }
        finally
        {
            Volatile.Write(ref _callBegan, NoCall);
        }
    }

    /// <summary>As above, for a method without a result.</summary>
    public void Call(Action call) => Call(() =>
    {
        call();
        return true;
    });

    /// <summary>Lets the driver raise its event for a notification, if one comes in time.</summary>
    /// <exception cref="NpgsqlException">The connection was lost.</exception>
    public void WaitForNotification(int milliseconds)
    {
        try
        {
            driver.Wait(milliseconds);
        }
        catch (Exception e) when (e is not NpgsqlException && !IsUsable)
        {
            throw new NpgsqlException("The connection was lost", e);
        }
    }

    /// <summary>Ends the running call, and makes the connection unusable. Thread-safe.</summary>
    public void Abandon(string reason)
    {
        _abandonedBecause ??= reason;
        try
        {
            _socket?.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // It is already closed.
        }
    }

    public void Dispose() => owner.Close(this);
}
