using System.Data;
using Npgsql;

namespace Gossip.Actors.Storage;

/// <summary>Makes a lost connection always appear as an <see cref="NpgsqlException"/>.</summary>
/// <remarks>
/// In a synchronous call with several statements, Npgsql sends on a second thread. If that thread
/// notices the loss first, it releases the buffers from which the caller is about to read, and the
/// caller gets an unrelated error, usually a <see cref="NullReferenceException"/>.
/// </remarks>
internal static class PostgresDisconnect
{
    public static T Detect<T>(NpgsqlConnection connection, Func<T> execute)
    {
        try
        {
            return execute();
        }
        catch (Exception e) when (e is not (NpgsqlException or StoreException)
            && connection.State != ConnectionState.Open)
        {
            throw new NpgsqlException("The connection was lost", e);
        }
    }
}
