using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Follows the saves of a context that has published, and tells the relay which topics have new
/// rows. That is only a hint: a needless one costs a query, and the next poll makes up for a
/// missing one.
/// </summary>
internal sealed class CommitInterceptor(DbOutbox outbox)
    : SaveChangesInterceptor, IDbTransactionInterceptor
{
    /// <summary>Bounds the memory of a program that saves without starting its host.</summary>
    private const int HintsMax = 4096;

    private readonly ConditionalWeakTable<DbContext, HashSet<string>> _uncommitted = [];
    private readonly Channel<string> _committed = Channel.CreateBounded<string>(HintsMax);

    public DbOutbox Outbox => outbox;

    public ChannelReader<string> Topics => _committed.Reader;

    public void WakeAfterCommit(DbContext db, string topic) =>
        _uncommitted.GetOrCreateValue(db).Add(topic);

    public void Wake(params string[] topics)
    {
        foreach (var topic in topics)
        {
            _committed.Writer.TryWrite(topic);
        }
    }

    /// <summary>An application can accept the changes of a save some time after it.</summary>
    public override InterceptionResult<int> SavingChanges(
        DbContextEventData eventData, InterceptionResult<int> result)
    {
        if (eventData.Context is { } db && HasPublished(db))
        {
            TrackedRows.DetachSaved(db);
        }

        return result;
    }

    public override ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData, InterceptionResult<int> result,
        CancellationToken cancellationToken = default) => new(SavingChanges(eventData, result));

    public override int SavedChanges(SaveChangesCompletedEventData eventData, int result)
    {
        if (eventData.Context is not { } db || !HasPublished(db))
        {
            return result;
        }

        TrackedRows.DetachSaved(db);
        outbox.Databases.NoteSave(db);
        if (db.Database.CurrentTransaction is not null)
        {
            return result;
        }

        var topics = RemoveTopics(db);
        if (Transaction.Current is { } ambient)
        {
            ambient.TransactionCompleted += (_, _) => Wake(topics);
        }
        else
        {
            Wake(topics);
        }

        return result;
    }

    public override ValueTask<int> SavedChangesAsync(
        SaveChangesCompletedEventData eventData, int result,
        CancellationToken cancellationToken = default) => new(SavedChanges(eventData, result));

    public void TransactionCommitted(
        DbTransaction transaction, TransactionEndEventData eventData) =>
        Wake(RemoveTopics(eventData.Context));

    public Task TransactionCommittedAsync(
        DbTransaction transaction, TransactionEndEventData eventData,
        CancellationToken cancellationToken = default)
    {
        TransactionCommitted(transaction, eventData);
        return Task.CompletedTask;
    }

    private string[] RemoveTopics(DbContext? db)
    {
        if (db is null || !_uncommitted.TryGetValue(db, out var topics))
        {
            return [];
        }

        string[] removed = [.. topics];
        topics.Clear();
        return removed;
    }

    private bool HasPublished(DbContext db) =>
        _uncommitted.TryGetValue(db, out var topics) && topics.Count > 0;
}
