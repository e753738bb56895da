using System.Data;
using System.Transactions;
using Npgsql;

namespace Gossip.Actors.Storage.Postgres.Connections;

/// <summary>
/// Opens connections with the password and the certificates of the application's data source. It
/// clones the source's connections, which leaves the pool to the application. Where a clone would
/// lack a root certificate, it borrows connections from the pool instead.
/// </summary>
internal sealed class DataSourceConnector(NpgsqlDataSource source)
    : PostgresConnector(source.ConnectionString)
{
    private readonly bool _borrows =
        NpgsqlInternals.ReadPassword is null || NeedsOwnCertificate(source);

    private volatile Provider _provider;

    private enum Provider
    {
        Undecided,
        Synchronous,
        Asynchronous,
    }

    public override void End(NpgsqlConnection connection, bool hasFailed)
    {
        if (_borrows && connection.State == ConnectionState.Open)
        {
            // After a failure, the idle connections of the pool lead to the same server.
            var reason = hasFailed ? new IOException() : null;
            if (!NpgsqlInternals.TryBreak(connection, new NpgsqlException("Closed", reason)))
            {
                TerminateSession(connection);
            }
        }

        connection.Dispose();
    }

    protected override NpgsqlConnection OpenWith(NpgsqlConnectionStringBuilder settings)
    {
        using var deadline =
            new CancellationTokenSource(TimeSpan.FromSeconds(settings.Timeout), RealTime.Clock);
        if (_borrows)
        {
            return Borrow(deadline.Token);
        }

        // Npgsql keeps a data source for each connection string that it has seen. A clone would put
        // each new token into its string, unless that already has a password.
        var password = FindPassword(deadline.Token);
        using var template = source.CreateConnection();
        var connection = template.CloneWith("Host=unused;Password=unused");
        connection.ConnectionString = settings.ConnectionString;
#pragma warning disable CS0618 // Its replacement needs a data source, which cannot be cloned.
        connection.ProvidePasswordCallback = password is null ? null : (_, _, _, _) => password;
#pragma warning restore CS0618
        return OpenOrDispose(connection);
    }

    /// <summary>A clone would trust the system's authorities instead of the source's.</summary>
    private static bool NeedsOwnCertificate(NpgsqlDataSource source) =>
        new NpgsqlConnectionStringBuilder(source.ConnectionString).SslMode
            is SslMode.VerifyCA or SslMode.VerifyFull
        && NpgsqlInternals.MayHaveRootCertificate(source);

    private static void TerminateSession(NpgsqlConnection connection)
    {
        using var command = new NpgsqlCommand(
            "SET ROLE NONE; SELECT pg_terminate_backend(pg_backend_pid())", connection);
        command.CommandTimeout = TimeoutSecondsMax;
        try
        {
            command.ExecuteNonQuery();
        }
        catch (NpgsqlException)
        {
            // The end of the session is reported as an error.
        }
    }

    /// <summary>A provider may be only asynchronous. The first way that works is kept.</summary>
    private string? FindPassword(CancellationToken stop)
    {
        try
        {
            return Ask(_provider == Provider.Undecided ? Provider.Synchronous : _provider);
        }
        catch (NpgsqlException) when (_provider == Provider.Undecided)
        {
            return Ask(Provider.Asynchronous);
        }

        string? Ask(Provider way)
        {
            var password = NpgsqlInternals.ReadPassword!(source, way == Provider.Asynchronous, stop)
                .AsTask().WaitAsync(stop).GetAwaiter().GetResult();
            _provider = way;
            return password;
        }
    }

    private NpgsqlConnection Borrow(CancellationToken stop)
    {
        if (source.ConnectionString.Contains("Multiplexing=True", StringComparison.Ordinal))
        {
            throw new StoreException(
                StoreFault.Io,
                "The node must borrow connections from the data source, and cannot use multiplexed "
                + "ones. Give it a data source of its own, without Multiplexing.");
        }

        using var outsideTransaction = new TransactionScope(
            TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);
        var writable = source is NpgsqlMultiHostDataSource hosts
            ? hosts.WithTargetSession(TargetSessionAttributes.ReadWrite)
            : source;
        return writable.OpenConnectionAsync(stop).AsTask().GetAwaiter().GetResult();
    }
}
