using System.Globalization;

namespace Gossip.Actors.Storage.Postgres.Connections;

/// <summary>Detects a pooler in transaction mode, without leaving anything in its sessions.
/// </summary>
internal static class PostgresPooler
{
    public const string Refusal = "is behind a pooler in transaction mode, which cannot keep the "
        + "node's locks. Connect to the server directly, or through a pooler in session mode";

    /// <summary>Any SET makes RDS Proxy keep the session for this connection.</summary>
    private const string Pin = "SET xmloption TO DEFAULT; SELECT pg_backend_pid()";

    /// <summary>Other clients can make a few answers look like those of two sessions.</summary>
    private const int Questions = 64;

    /// <summary>
    /// Two connections ask in turns which process serves them. Each asks twice in its turn, because
    /// a pooler may hand out two sessions alternately.
    /// </summary>
    public static bool SharesSessions(PostgresConnection first, Func<PostgresConnection> open)
    {
        // A pooler makes up the id that a connection gets at its start.
        var backend = (int)first.Scalar(Pin)!;
        if (backend == first.Driver.ProcessID)
        {
            return false;
        }

        using var second = open();
        var other = (int)second.Scalar(Pin)!;
        return other == backend || Enumerable.Range(0, Questions)
            .Any(n => n % 4 < 2 ? Ask(first, n) != backend : Ask(second, n) != other);
    }

    /// <summary>The driver would prepare a repeated statement, which stays in the session.
    /// </summary>
    private static int Ask(PostgresConnection connection, int number) => (int)connection.Scalar(
        string.Create(CultureInfo.InvariantCulture, $"SELECT pg_backend_pid(), {number}"))!;
}
