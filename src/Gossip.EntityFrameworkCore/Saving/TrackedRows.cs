using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace Gossip.EntityFrameworkCore;

/// <summary>Removes rows from a context that would otherwise disturb its later saves.</summary>
internal static class TrackedRows
{
    /// <summary>These headers differ between two calls that publish the same message.</summary>
    private static readonly string[] HeadersOfCall =
        ["message-id", "gossip-expires", "traceparent", "tracestate", RowVersions.Header];

    /// <summary>After a rollback, SQLite gives the id of a saved row to the next one.</summary>
    public static void DetachSaved(DbContext db)
    {
        var saved = ListOwn(db).FindAll(entry => entry.State == EntityState.Unchanged);
        saved.ForEach(entry => entry.State = EntityState.Detached);
    }

    public static IEnumerable<OutboxMessage> ListUnsaved(DbContext db) =>
        ListOwn(db).Where(entry => entry.State == EntityState.Added).Select(entry => entry.Entity);

    /// <summary>
    /// Removes the unsaved row that a failed attempt of an execution strategy has added for the
    /// same message. This matters for a strategy that is not the context's own, because
    /// <see cref="RestoringStrategies"/> cannot see where its block begins.
    /// </summary>
    public static void DetachFormerAttempt(DbContext db, OutboxMessage row)
    {
        if (row.AddedIn is { Failures: > 0 } attempt)
        {
            var former = ListOwn(db).Find(entry => entry.State == EntityState.Added
                && attempt.Repeats(entry.Entity.AddedIn) && HaveSameMessage(entry.Entity, row));
            former?.State = EntityState.Detached;
        }
    }

    private static bool HaveSameMessage(OutboxMessage one, OutboxMessage other) =>
        one.Topic == other.Topic && one.Data.AsSpan().SequenceEqual(other.Data)
        && (one.MessageId == other.MessageId || (one.HasRandomId && other.HasRandomId))
        && (one.NotBefore > 0) == (other.NotBefore > 0)
        && ComparableTextOf(one) == ComparableTextOf(other);

    private static string ComparableTextOf(OutboxMessage row)
    {
        var content = RowContent.Parse(row.Headers);
        var headers = content.Headers.ExceptBy(HeadersOfCall, header => header.Key).ToDictionary();
        return (content with { Headers = headers }).ToJson();
    }

    /// <summary>Rows do not change, so there is no need to compare all entities first.</summary>
    private static List<EntityEntry<OutboxMessage>> ListOwn(DbContext db)
    {
        var detects = db.ChangeTracker.AutoDetectChangesEnabled;
        db.ChangeTracker.AutoDetectChangesEnabled = false;
        try
        {
            var all = db.ChangeTracker.Entries<OutboxMessage>();
            return [.. all.Where(entry => entry.Entity.CallNumber > 0)];
        }
        finally
        {
            db.ChangeTracker.AutoDetectChangesEnabled = detects;
        }
    }
}
