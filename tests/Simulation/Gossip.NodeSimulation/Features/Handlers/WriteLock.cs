using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Gossip.NodeSimulation;

/// <summary>
/// Lets a writer wait in virtual time while another one has a transaction. SQLite's driver would
/// block the only thread instead, so no transaction could last beyond a work item.
/// </summary>
internal sealed class WriteLock : DbCommandInterceptor, IDbTransactionInterceptor
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private DbTransaction? _transaction;
    private SimulatedProcess? _holder;

    public async ValueTask<InterceptionResult<DbTransaction>> TransactionStartingAsync(
        DbConnection connection, TransactionStartingEventData eventData,
        InterceptionResult<DbTransaction> result, CancellationToken cancellationToken = default)
    {
        await WaitAsync(connection, cancellationToken);
        return result;
    }

    public ValueTask<DbTransaction> TransactionStartedAsync(
        DbConnection connection, TransactionEndEventData eventData, DbTransaction result,
        CancellationToken cancellationToken = default)
    {
        (_transaction, _holder) = (result, SimulatedProcess.Running);
        return new(result);
    }

    public override async ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<int> result,
        CancellationToken cancellationToken = default)
    {
        await WaitAsync(command.Connection, cancellationToken);
        return result;
    }

    public override async ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result,
        CancellationToken cancellationToken = default)
    {
        if (!command.CommandText.StartsWith("SELECT", StringComparison.Ordinal))
        {
            await WaitAsync(command.Connection, cancellationToken);
        }

        return result;
    }

    /// <summary>A transaction that has ended has no connection.</summary>
    private async Task WaitAsync(DbConnection? own, CancellationToken stop)
    {
        while (_transaction?.Connection is { } other && other != own && !_holder!.HasExited)
        {
            await Task.Delay(Pause, SimulatedProcess.Running!.Clock, stop);
        }
    }
}
