using System.Net.Sockets;
using System.Reflection;
using Npgsql;

namespace Gossip.Actors.Storage.Postgres.Connections;

/// <summary>
/// Reaches the four parts of Npgsql that have no public equivalent. They exist in versions 8.0.3
/// to 11.0.0, and each caller has a slower alternative for a version that lacks them.
/// </summary>
internal static class NpgsqlInternals
{
    private const BindingFlags Members =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Asks a source's password provider, synchronously or not.</summary>
    public delegate ValueTask<string?> PasswordReader(
        NpgsqlDataSource source, bool isAsynchronous, CancellationToken stop);

    public static PasswordReader? ReadPassword { get; } =
        typeof(NpgsqlDataSource).GetMethod("GetPassword", Members) is { } method
            ? (PasswordReader?)Delegate.CreateDelegate(
                typeof(PasswordReader), method, throwOnBindFailure: false)
            : null;

    /// <summary>
    /// Only closing the socket ends a synchronous call at once. A cancellation is a request to the
    /// server, which may be the part that has failed.
    /// </summary>
    public static Socket? FindSocket(NpgsqlConnection connection) =>
        Read(Read(connection, "Connector"), "_socket") as Socket;

    /// <summary>
    /// Closes a pooled connection physically. If the reason is transient, Npgsql also closes the
    /// pool's idle connections.
    /// </summary>
    public static bool TryBreak(NpgsqlConnection connection, Exception reason)
    {
        var connector = Read(connection, "Connector");
        if (connector?.GetType().GetMethod("Break", Members) is not { } method)
        {
            return false;
        }

        var optional = method.GetParameters().Skip(1).Select(parameter => parameter.DefaultValue);
        method.Invoke(connector, [reason, .. optional]);
        return true;
    }

    /// <summary>Returns false only if the source is known to have no root certificate in code.
    /// </summary>
    public static bool MayHaveRootCertificate(NpgsqlDataSource source)
    {
        var handler = Read(source, "TransportSecurityHandler");
        var callback = handler?.GetType().GetProperty("RootCertificatesCallback", Members)
            ?? handler?.GetType().GetProperty("RootCertificateCallback", Members);
        return callback is null || callback.GetValue(handler) is not null;
    }

    private static object? Read(object? owner, string name) =>
        owner?.GetType().GetProperty(name, Members)?.GetValue(owner)
        ?? owner?.GetType().GetField(name, Members)?.GetValue(owner);
}
