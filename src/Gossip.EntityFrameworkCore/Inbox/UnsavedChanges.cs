using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.ChangeTracking.Internal;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace Gossip.EntityFrameworkCore;

/// <summary>Keeps a message from being acknowledged while its changes were never saved.</summary>
internal sealed class UnsavedChanges : IHandlerReview
{
    /// <summary>The outboxes whose contexts have tracked something for the current message.
    /// </summary>
    private static readonly AsyncLocal<StrongBox<ImmutableList<DbOutbox>>?> Used = new();

    /// <summary>Whether such a context has tracked something for the current message.</summary>
    public static bool HasTracked(Type context) =>
        Used.Value?.Value!.Exists(outbox => outbox.ContextType == context) == true;

    /// <summary>A handler may catch the failure of a save, for example for a duplicate key.
    /// </summary>
    public static void NoteSaving(DbContext db)
    {
        // The inbox saves all that is left, or fails.
        if (Used.Value is not null && ContextState.Of(db) is { Publishes: null } state)
        {
            state.Tried = [.. ListChanged(db)];
        }
    }

    public async Task RunAsync(IServiceProvider scope, Func<Task<bool>> run)
    {
        var used = Used.Value = new([]);
        if (!await run().ConfigureAwait(false))
        {
            return;
        }

        foreach (var outbox in used.Value!)
        {
            if (scope.GetService(outbox.ContextType) is DbContext db
                && FindUntried(db) is { } entry)
            {
                var (name, type) = (outbox.ContextType.Name, entry.Metadata.ClrType.Name);
                var change = entry.Entity is OutboxMessage ? "a message" : $"a change to {type}";
                throw new PermanentFailureException(
                    $"The handler and its middleware have returned, but nothing has saved {change} "
                    + $"in {name}. Call UseInbox<{name}>(), which saves when the handler returns, "
                    + "or call SaveChangesAsync after the last change. To discard changes, call "
                    + "ChangeTracker.Clear().");
            }
        }
    }

    private static EntityEntry? FindUntried(DbContext db)
    {
        try
        {
            var tried = ContextState.Find(db)?.Tried?.Select(entry => entry.Entity)
                .ToHashSet(ReferenceEqualityComparer.Instance);
            return ListChanged(db).FirstOrDefault(entry => tried?.Contains(entry.Entity) != true);
        }
        catch (ObjectDisposedException)
        {
            // A handler that disposes of its context has discarded the changes itself.
            return null;
        }
    }

    private static IEnumerable<EntityEntry> ListChanged(DbContext db) =>
        db.ChangeTracker.Entries().Where(entry => entry.State != EntityState.Unchanged);

#pragma warning disable EF1001 // No interceptor learns that a context has begun to track entities.
    /// <summary>Spares the handlers that use no context the cost of creating one.</summary>
    internal sealed class Listener(IDbContextOptions options) : LocalViewListener
    {
        private readonly DbOutbox? _outbox = DbOutbox.Find(options);

        public override void StateChanged(
            InternalEntityEntry entry, EntityState oldState, bool fromQuery)
        {
            if (_outbox is { } outbox && Used.Value is { } used && !used.Value!.Contains(outbox))
            {
                ImmutableInterlocked.Update(ref used.Value, all => all.Add(outbox));
            }

            base.StateChanged(entry, oldState, fromQuery);
        }
    }
#pragma warning restore EF1001
}
