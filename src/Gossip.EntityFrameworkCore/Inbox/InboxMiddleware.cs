using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Runs a handler in the transaction of the inbox, and saves its changes.</summary>
internal sealed class InboxMiddleware<TContext> : IInnermostMiddleware
    where TContext : DbContext
{
    /// <summary>The types under which a handler can inject the context.</summary>
    private static readonly Type[] Aliases =
    [
        .. BaseTypesOf(typeof(TContext)),
        .. typeof(TContext).GetInterfaces().Except(typeof(DbContext).GetInterfaces()),
    ];

    private readonly TContext _db;
    private readonly DbOutbox _outbox;

    /// <summary>The host's start creates one, and so fails if the context is not set up.</summary>
    public InboxMiddleware(TContext db, IServiceProvider services)
    {
        _outbox = DbOutbox.Of(db);
        _db = db;
        if (Array.Find(Aliases, IsOtherInstance) is { } alias)
        {
            var name = typeof(TContext).Name;
            throw new InvalidOperationException(
                $"A handler that injects {alias.Name} gets another {name} than the inbox, so its "
                + "changes would be lost. Register the context as scoped, and let its other types "
                + $"forward to it: AddScoped<T>(all => all.GetRequiredService<{name}>())");
        }

        bool IsOtherInstance(Type type) =>
            services.GetService(type) is TContext other && other != db;
    }

    public async Task InvokeAsync(MessageContext context, MessageDelegate next)
    {
        var stop = context.CancellationToken;
        using var before = TrackerSnapshot.Take(_db);
        try
        {
            if (context.Group is not { } group)
            {
                await RespondAsync(() => next(context), stop).ConfigureAwait(false);
            }
            else if (!await new InboxTransaction(
                    _db, group, [.. context.Messages.Select(InboxKeys.Of)])
                .RunAsync(HandleAsync, stop).ConfigureAwait(false) && before.HasChanges)
            {
                // The run that has recorded the message has saved the changes of outer middleware.
                _db.ChangeTracker.Clear();
            }
        }
        catch (Exception)
        {
            // Outer middleware may try again or save, and must find only its own changes.
            before.Restore();
            throw;
        }

        Task HandleAsync(List<int> fresh)
        {
            // Nothing tells which of these changes belong to the repeats, so the batch is split.
            if (fresh.Count < context.Messages.Count && before.HasChanges)
            {
                throw new InvalidOperationException(
                    "Middleware has changed the context for a batch of which some messages are "
                    + "repeats. The messages are passed again in smaller batches.");
            }

            InboxKeys.Select(context, fresh);
            return next(context);
        }
    }

    /// <summary>
    /// A request is started at most once, so it needs no record. Most only read, and must not wait
    /// for the lock of a transaction.
    /// </summary>
    private async Task RespondAsync(Func<Task> respond, CancellationToken stop)
    {
        using var published = InboxPublishes.Begin(_db, _outbox, hasTransaction: false);
        await respond().ConfigureAwait(false);
        await published.SaveAllAsync(stop).ConfigureAwait(false);
        await published.FinishAsync(stop).ConfigureAwait(false);
    }

    private static IEnumerable<Type> BaseTypesOf(Type type) =>
        type == typeof(object) ? [] : [type, .. BaseTypesOf(type.BaseType!)];
}
