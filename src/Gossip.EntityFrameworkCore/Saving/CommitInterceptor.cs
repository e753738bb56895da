using System.Data;
using System.Data.Common;
using System.Threading.Channels;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Follows the saves and commits of contexts, and tells the relay which topics have new rows. That
/// is only a hint: a needless one costs a query, and the next poll makes up for a missing one.
/// </summary>
internal sealed class CommitInterceptor(DbOutbox outbox)
    : SaveChangesInterceptor, IDbTransactionInterceptor, IDbConnectionInterceptor
{
    /// <summary>Bounds the memory of a program that saves without starting its host.</summary>
    private const int HintsMax = 4096;

    private readonly Channel<string> _committed = Channel.CreateBounded<string>(HintsMax);

    public DbOutbox Outbox => outbox;

    public ChannelReader<string> Topics => _committed.Reader;

    public void Wake(params string[] topics)
    {
        foreach (var topic in topics)
        {
            _committed.Writer.TryWrite(topic);
        }
    }

    public override InterceptionResult<int> SavingChanges(
        DbContextEventData eventData, InterceptionResult<int> result)
    {
        if (eventData.Context is not { } db)
        {
            return result;
        }

        ContextState.Find(db)?.Publishes?.PrepareSave();
        if (ContextState.Find(db) is { Topics.Count: > 0 })
        {
            // An application can accept the changes of a save some time after it.
            TrackedRows.DetachSaved(db);

            // The entity may have been added after the message.
            PendingKeys.ThrowIfMissingIn(TrackedRows.ListUnsaved(db), db);
            if (db.Database.IsRelational()
                && db.Database.GetDbConnection().State == ConnectionState.Open
                && outbox.Databases.FindRefusal(db) is { } refusal)
            {
                throw refusal;
            }
        }

        UnsavedChanges.NoteSaving(db);
        return result;
    }

    public override ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData, InterceptionResult<int> result,
        CancellationToken cancellationToken = default) => new(SavingChanges(eventData, result));

    public override int SavedChanges(SaveChangesCompletedEventData eventData, int result)
    {
        if (eventData.Context is not { } db || ContextState.Find(db) is not { } state)
        {
            return result;
        }

        state.Publishes?.NoteSaved();
        state.Tried?.RemoveWhere(
            entry => entry.State is EntityState.Unchanged or EntityState.Detached);
        if (state.Topics.Count > 0)
        {
            TrackedRows.DetachSaved(db);
        }

        if (db.Database.CurrentTransaction is not null)
        {
            return result;
        }

        if (Transaction.Current is not { } ambient)
        {
            NoteCommit(state);
            return result;
        }

        // The context may serve another caller by the time that the transaction ends.
        var (topics, snapshots) = (state.RemoveTopics(), state.Snapshots.ToArray());
        ambient.TransactionCompleted += (_, ended) =>
        {
            Wake(topics);
            if (ended.Transaction?.TransactionInformation.Status == TransactionStatus.Committed)
            {
                Array.ForEach(snapshots, snapshot => snapshot.Retake());
            }
        };
        return result;
    }

    public override ValueTask<int> SavedChangesAsync(
        SaveChangesCompletedEventData eventData, int result,
        CancellationToken cancellationToken = default) => new(SavedChanges(eventData, result));

    public void TransactionCommitted(DbTransaction transaction, TransactionEndEventData eventData)
    {
        if (ContextState.Find(eventData.Context) is { } state)
        {
            NoteCommit(state);
        }
    }

    public Task TransactionCommittedAsync(
        DbTransaction transaction, TransactionEndEventData eventData,
        CancellationToken cancellationToken = default)
    {
        TransactionCommitted(transaction, eventData);
        return Task.CompletedTask;
    }

    public void RolledBackToSavepoint(DbTransaction transaction, TransactionEventData eventData) =>
        ContextState.Find(eventData.Context)?.Publishes?.NoteRollback();

    public Task RolledBackToSavepointAsync(
        DbTransaction transaction, TransactionEventData eventData,
        CancellationToken cancellationToken = default)
    {
        RolledBackToSavepoint(transaction, eventData);
        return Task.CompletedTask;
    }

    public void ConnectionOpened(DbConnection connection, ConnectionEndEventData eventData)
    {
        if (eventData.Context is { } db && ContextState.Find(db) is { Topics.Count: > 0 }
            && outbox.Databases.FindRefusal(db) is { } refusal)
        {
            // After an exception here, EF Core takes the connection for one that it did not open.
            connection.Close();
            throw refusal;
        }
    }

    public Task ConnectionOpenedAsync(
        DbConnection connection, ConnectionEndEventData eventData,
        CancellationToken cancellationToken = default)
    {
        ConnectionOpened(connection, eventData);
        return Task.CompletedTask;
    }

    private void NoteCommit(ContextState state)
    {
        Wake(state.RemoveTopics());
        state.Snapshots.ForEach(snapshot => snapshot.Retake());
    }
}
