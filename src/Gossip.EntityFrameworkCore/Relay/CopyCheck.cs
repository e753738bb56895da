using System.Data.Common;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Refuses tables that were copied from another environment, or clears them. Each environment has a
/// row of <see cref="OutboxTopic"/>, with a name that no topic can have. Thread-safe.
/// </summary>
internal sealed class CopyCheck(DbOutbox outbox, HostBuilderContext? host) : IHostedPart
{
    private const string Mark = "*environment ";

    /// <summary>Of instances that start together, only one can insert the row.</summary>
    private const int WritesMax = 3;

    private readonly Lock _gate = new();
    private Task<string?>? _last;
    private Task? _start;
    private volatile bool _isRefused;

    /// <summary>Whether the last check that came to a result has refused the tables.</summary>
    public bool IsRefused => _isRefused;

    /// <summary>Returns why the tables must not be used, or null. A failed check is repeated.
    /// </summary>
    /// <param name="repeats">Whether to repeat one that has succeeded too.</param>
    public Task<string?> FindRefusalAsync(bool repeats = false)
    {
        lock (_gate)
        {
            return !repeats && _last is { IsFaulted: false, IsCanceled: false }
                ? _last
                : _last = Task.Run(CheckAsync);
        }
    }

    /// <summary>Makes one attempt for the application's start.</summary>
    /// <exception cref="GossipException">store-copied.</exception>
    public Task ThrowIfRefusedAsync()
    {
        lock (_gate)
        {
            return _start ??= AttemptAsync(FindRefusalAsync());
        }

        // A database that is down or not yet migrated stops only the relay, which checks again.
        static async Task AttemptAsync(Task<string?> check)
        {
            await ((Task)check).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (check.IsCompletedSuccessfully && await check.ConfigureAwait(false) is { } refusal)
            {
                throw new GossipException(GossipErrorCodes.StoreCopied, refusal);
            }
        }
    }

    /// <summary>Covers a context that a later service configures, which has no preparation.
    /// </summary>
    public Task OpenAsync(CancellationToken stop) =>
        outbox.IsNodeless ? Task.CompletedTask : ThrowIfRefusedAsync().WaitAsync(stop);

    public Task FinishAsync(CancellationToken late) => Task.CompletedTask;

    private async Task<string?> CheckAsync()
    {
        try
        {
            if (host is not null && await new DatabaseCheck(outbox).CheckConnectionAsync()
                .ConfigureAwait(false) is null)
            {
                await outbox.UseContextAsync(db => RecordAsync(db, host)).ConfigureAwait(false);
            }

            _isRefused = false;
            return null;
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.StoreCopied)
        {
            _isRefused = true;
            return e.Message;
        }
    }

    private async Task RecordAsync(DbContext db, HostBuilderContext context)
    {
        var identity = await Providers.IdentifyAsync(db).ConfigureAwait(false);
        for (var writes = 1; ; writes++)
        {
            // The table has a row for each topic, and providers differ in how they match a prefix.
            var rows = await db.Rows<OutboxTopic>().ToListAsync().ConfigureAwait(false);
            outbox.Databases.NoteRelay(db);
            var records = rows.Where(row => row.Topic.StartsWith(Mark, StringComparison.Ordinal))
                .Select(row => (Name: row.Topic[Mark.Length..], row.OrderToken)).ToList();
            var (name, signs, clears, keeps) =
                DatabaseCopies.Judge(context, db.Database.GetDbConnection(), identity, records);
            var own = new OutboxTopic { Topic = Mark + name, OrderToken = signs };
            try
            {
                await (records.Contains((name, signs)) ? Task.CompletedTask
                    : clears ? ClearAsync(db, own)
                    : keeps ? KeepAsync(db, own, records.Select(record => Mark + record.Name))
                    : records.Exists(record => record.Name == name)
                        ? db.Rows<OutboxTopic>().Where(row => row.Topic == own.Topic)
                            .ExecuteUpdateAsync(set => set.SetProperty(r => r.OrderToken, signs))
                    : db.InsertAsync(own, default)).ConfigureAwait(false);
                return;
            }
            catch (DbException) when (writes < WritesMax)
            {
                // The next round finds the row of the instance that was faster.
            }
        }
    }

    /// <summary>Without the former names, a copy of this copy is refused in the original's place.
    /// </summary>
    private static async Task KeepAsync(DbContext db, OutboxTopic own, IEnumerable<string> former)
    {
        await db.InsertAsync(own, default).ConfigureAwait(false);
        foreach (var topic in former)
        {
            await db.DeleteTopicAsync(topic).ConfigureAwait(false);
        }
    }

    /// <summary>The row comes first, so that a slower instance fails before it deletes anything.
    /// </summary>
    private async Task ClearAsync(DbContext db, OutboxTopic own)
    {
        var transaction = await db.Database.BeginTransactionAsync().ConfigureAwait(false);
        await using (transaction.ConfigureAwait(false))
        {
            await db.InsertAsync(own, default).ConfigureAwait(false);
            await db.DeleteOtherTopicsAsync<OutboxTopic>(own.Topic).ConfigureAwait(false);
            var count =
                await db.DeleteOtherTopicsAsync<OutboxMessage>(own.Topic).ConfigureAwait(false);
            await transaction.CommitAsync().ConfigureAwait(false);
            outbox.Logger.CopyCleared(outbox.Name, count);
        }
    }
}
