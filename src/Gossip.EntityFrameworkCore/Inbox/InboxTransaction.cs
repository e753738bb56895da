using System.Data.Common;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Commits the records of messages together with the changes of their handler.</summary>
/// <param name="db">The context.</param>
/// <param name="consumer">The name under which the messages are recorded.</param>
/// <param name="messages">The keys of each message.</param>
internal sealed class InboxTransaction(DbContext db, string consumer, string[][] messages)
{
    // A nested call would take the outer call's record for a repeat, and skip the work.
    private readonly DbOutbox _outbox = db.Database.CurrentTransaction is null
        ? DbOutbox.Of(db)
        : throw new InvalidOperationException(
            "The context already has a transaction, but the inbox needs its own. If UseInbox "
            + "wraps this handler, remove the handler's call of HandleOnceAsync.");

    private bool _hasInserted;

    /// <summary>
    /// Returns false if all messages are repeats. The context's unsaved changes join the
    /// transaction. It fails if another worker has meanwhile recorded only some of the messages.
    /// </summary>
    /// <param name="handle">Gets the indexes of the messages that are not repeats.</param>
    /// <param name="stop">Cancels the transaction.</param>
    public Task<bool> RunAsync(Func<List<int>, Task> handle, CancellationToken stop) =>
        new SingleAttempt(db).ExecuteAsync(() => HandleUnlessRecordedAsync(handle, stop));

    private async Task<bool> HandleUnlessRecordedAsync(
        Func<List<int>, Task> handle, CancellationToken stop)
    {
        // The insert would also find the record, but EF Core logs its failure as an error.
        var fresh = await FindNewAsync(stop).ConfigureAwait(false);
        if (fresh is [])
        {
            return false;
        }

        try
        {
            await CommitAsync(fresh, () => handle(fresh), stop).ConfigureAwait(false);
            return true;
        }
        catch (Exception e)
        {
            // A later save must not store a part of what was rolled back.
            db.ChangeTracker.Clear();

            // Each provider reports a duplicate key differently, so this looks for the other row.
            if (e is DbException or DbUpdateException && !_hasInserted
                && await FindNewAsync(stop).ConfigureAwait(false) is [])
            {
                return false;
            }

            throw;
        }
    }

    private async Task CommitAsync(List<int> fresh, Func<Task> handle, CancellationToken stop)
    {
        var handledAt = await ChooseTimeAsync(stop).ConfigureAwait(false);
        using var published = InboxPublishes.Begin(db, _outbox, hasTransaction: true);
        var transaction = await db.Database.BeginTransactionAsync(stop).ConfigureAwait(false);
        await using (transaction.ConfigureAwait(false))
        {
            // The records come first, so that a second worker waits here for the outcome. They are
            // sorted, so that two workers with overlapping batches never wait for each other.
            InboxRecord[] records =
            [
                .. fresh.SelectMany(index => messages[index]).Order(StringComparer.Ordinal)
                    .Select(key => new InboxRecord
                    {
                        Consumer = consumer,
                        IdempotencyKey = key,
                        HandledAt = handledAt,
                    }),
            ];
            await db.InsertAllAsync(records, stop).ConfigureAwait(false);
            _hasInserted = true;

            await handle().ConfigureAwait(false);
            if (!published.IsEmpty || db.ChangeTracker.HasChanges())
            {
                // After a rollback, a server would commit these changes by themselves.
                await ConfirmAsync(records[0], stop).ConfigureAwait(false);
            }

            await published.SaveAllAsync(stop).ConfigureAwait(false);
            await ConfirmAsync(records[0], stop).ConfigureAwait(false);
            await transaction.CommitAsync(stop).ConfigureAwait(false);
        }

        await published.FinishAsync(stop).ConfigureAwait(false);
    }

    /// <summary>
    /// A clock that has been behind since the start would date the record so early that other
    /// instances delete it at once. Until that is ruled out, the newest record is a lower bound.
    /// </summary>
    private async Task<long> ChooseTimeAsync(CancellationToken stop)
    {
        var newest = _outbox.Clock.AwaitsWitness && Providers.ClockQueryOf(db) is null
            ? await db.Rows<InboxRecord>().MaxAsync(record => (long?)record.HandledAt, stop)
                .ConfigureAwait(false)
            : null;
        return Math.Max(_outbox.Clock.Latest, newest ?? long.MinValue);
    }

    /// <summary>
    /// Checks that the transaction still stands. After an error that the handler has caught,
    /// PostgreSQL turns the commit into a rollback, and MySQL may have rolled back already. Neither
    /// reports that.
    /// </summary>
    private async Task ConfirmAsync(InboxRecord record, CancellationToken stop)
    {
        const string Ended =
            "The transaction of HandleOnceAsync has ended or failed inside the handler, so it was "
            + "not committed. Do not continue after a database error, or set a savepoint before "
            + "the statement that may fail and roll back to it.";
        try
        {
            var found = await FindAsync([record.IdempotencyKey], stop).ConfigureAwait(false);
            if (found.FirstOrDefault()?.HandledAt != record.HandledAt)
            {
                throw new InvalidOperationException(Ended);
            }
        }
        catch (DbException e)
        {
            throw new InvalidOperationException(Ended, e);
        }
    }

    /// <summary>Of several copies in one batch, only the first is new.</summary>
    private async Task<List<int>> FindNewAsync(CancellationToken stop)
    {
        // In an outage, each attempt fails here. The group reports that, and tries again.
        QuietLogs.Begin();
        var found =
            await FindAsync([.. messages.SelectMany(keys => keys)], stop).ConfigureAwait(false);
        if (found.Find(record => record.Consumer != consumer) is { } other)
        {
            throw new InvalidOperationException(
                $"The database does not tell the consumer '{consumer}' from '{other.Consumer}'. "
                + "Give them names that differ by more than case and accents.");
        }

        // The database may also have matched a key that is spelled differently.
        if (messages.Length == 1)
        {
            return found is [] ? [0] : [];
        }

        var seen = found.Select(record => record.IdempotencyKey).ToHashSet();
        return [.. Enumerable.Range(0, messages.Length).Where(i => messages[i].All(seen.Add))];
    }

    private Task<List<InboxRecord>> FindAsync(List<string> keys, CancellationToken stop) => db
        .Rows<InboxRecord>().Where(row => row.Consumer == consumer).WithKeys(db, keys)
        .ToListAsync(stop);
}
