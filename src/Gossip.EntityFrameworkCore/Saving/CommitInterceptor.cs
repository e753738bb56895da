using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Tells the relay which topics have new rows. This is only a hint: a needless one costs a query,
/// and the next poll makes up for a missing one.
/// </summary>
internal sealed class CommitInterceptor(Outbox outbox)
    : SaveChangesInterceptor, IDbTransactionInterceptor
{
    /// <summary>Bounds the memory of a program that saves without starting its host.</summary>
    private const int HintsMax = 4096;

    private readonly ConditionalWeakTable<DbContext, HashSet<string>> _uncommitted = [];
    private readonly Channel<string> _committed = Channel.CreateBounded<string>(HintsMax);

    public Outbox Outbox => outbox;

    public ChannelReader<string> Topics => _committed.Reader;

    public void WakeAfterCommit(DbContext db, string topic) =>
        _uncommitted.GetOrCreateValue(db).Add(topic);

    public override int SavedChanges(SaveChangesCompletedEventData eventData, int result)
    {
        if (eventData.Context is not { Database.CurrentTransaction: null } db
            || RemoveTopics(db) is not [_, ..] topics)
        {
            return result;
        }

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

    private void Wake(string[] topics)
    {
        foreach (var topic in topics)
        {
            _committed.Writer.TryWrite(topic);
        }
    }
}
