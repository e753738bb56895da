using System.Data;
using System.Transactions;
using Gossip.Actors.Threading;
using Npgsql;

namespace Gossip.Actors.Storage;

/// <summary>
/// Opens connections with the password and the certificates of the application's data source. It
/// clones the source's connections, which leaves the pool to the application. Where a clone would
/// lack a root certificate or a password, it borrows connections from the pool instead.
/// </summary>
internal sealed class DataSourceConnector(NpgsqlDataSource source)
    : PostgresConnector(source.ConnectionString)
{
    /// <summary>It exists from Npgsql 9 on, and uses the asynchronous password provider.</summary>
    private static readonly CloneAsync? CloneWithAsync = typeof(NpgsqlConnection)
        .GetMethod("CloneWithAsync", [typeof(string), typeof(CancellationToken)])
        ?.CreateDelegate<CloneAsync>();

    private volatile Mode _mode = NeedsOwnCertificate(source) ? Mode.Borrow : Mode.Undecided;

    private delegate ValueTask<NpgsqlConnection> CloneAsync(
        NpgsqlConnection template, string settings, CancellationToken stop);

    private enum Mode
    {
        Undecided,
        Clone,
        CloneAsynchronously,
        Borrow,
    }

    public override void End(NpgsqlConnection connection, bool hasFailed)
    {
        if (_mode == Mode.Borrow && connection.State == ConnectionState.Open)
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

    /// <summary>The first way that gets a password is kept.</summary>
    protected override NpgsqlConnection OpenWith(NpgsqlConnectionStringBuilder settings)
    {
        using var deadline =
            new CancellationTokenSource(TimeSpan.FromSeconds(settings.Timeout), RealTime.Clock);
        var mode = _mode == Mode.Undecided ? Mode.Clone : _mode;
        NpgsqlConnection connection;
        try
        {
            connection = Create(mode, settings.ConnectionString, deadline.Token);
        }
        catch (NpgsqlException) when (_mode == Mode.Undecided)
        {
            // The password provider may be only asynchronous.
            mode = CloneWithAsync is null ? Mode.Borrow : Mode.CloneAsynchronously;
            connection = Create(mode, settings.ConnectionString, deadline.Token);
        }

        _mode = mode;
        return mode == Mode.Borrow ? connection : OpenOrDispose(connection);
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

    private NpgsqlConnection Create(Mode mode, string settings, CancellationToken stop)
    {
        using var template = source.CreateConnection();
        return mode switch
        {
            Mode.Clone => template.CloneWith(settings),
            Mode.Borrow => Borrow(stop),
            _ => CloneWithAsync!(template, settings, stop).AsTask().WaitAsync(stop)
                .GetAwaiter().GetResult(),
        };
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
