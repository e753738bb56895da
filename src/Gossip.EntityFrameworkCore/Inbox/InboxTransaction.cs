using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Commits the record of a message together with the changes of its handler.</summary>
internal sealed class InboxTransaction(DbContext db, string consumer, string key)
{
    private readonly Outbox _outbox = Outbox.Of(db);
    private bool _hasInserted;

    public Task<bool> RunAsync(Func<Task> handle, CancellationToken stop) =>
        db.ChangeTracker.HasChanges()
            ? throw new InvalidOperationException(
                "The context has unsaved changes, which a repeated message would make again. Make "
                + "them in the function that you pass to HandleOnceAsync.")
            : new SingleAttempt(db).ExecuteAsync(() => HandleUnlessRecordedAsync(handle, stop));

    private async Task<bool> HandleUnlessRecordedAsync(Func<Task> handle, CancellationToken stop)
    {
        // The insert would also find the record, but EF Core logs its failure as an error.
        if (await IsRecordedAsync(stop).ConfigureAwait(false))
        {
            return false;
        }

        try
        {
            await CommitAsync(handle, stop).ConfigureAwait(false);
            return true;
        }
        catch (Exception e)
        {
            // A later save must not store a part of what was rolled back.
            db.ChangeTracker.Clear();

            // Each provider reports a duplicate key differently, so this looks for the other row.
            if (e is DbUpdateException && !_hasInserted
                && await IsRecordedAsync(stop).ConfigureAwait(false))
            {
                return false;
            }

            throw;
        }
    }

    private async Task CommitAsync(Func<Task> handle, CancellationToken stop)
    {
        var transaction = await db.Database.BeginTransactionAsync(stop).ConfigureAwait(false);
        await using (transaction.ConfigureAwait(false))
        {
            // The record comes first, so that a second worker waits here for the outcome.
            var record = db.Add(new InboxRecord
            {
                Consumer = consumer,
                IdempotencyKey = key,
                HandledAt = _outbox.Clock.Now,
            });
            await db.SaveChangesAsync(stop).ConfigureAwait(false);
            record.State = EntityState.Detached;
            _hasInserted = true;

            await handle().ConfigureAwait(false);
            await db.SaveChangesAsync(stop).ConfigureAwait(false);
            await transaction.CommitAsync(stop).ConfigureAwait(false);
        }
    }

    private Task<bool> IsRecordedAsync(CancellationToken stop) => db.Set<InboxRecord>()
        .AnyAsync(record => record.Consumer == consumer && record.IdempotencyKey == key, stop);
}
