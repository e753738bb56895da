using Gossip.Actors;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Runs a handler in the transaction of the inbox, and saves its changes.</summary>
internal sealed class InboxMiddleware<TContext> : IMessageMiddleware
    where TContext : DbContext
{
    /// <summary>The types under which a handler can inject the context.</summary>
    private static readonly Type[] Aliases =
    [
        .. BaseTypesOf(typeof(TContext)),
        .. typeof(TContext).GetInterfaces().Except(typeof(DbContext).GetInterfaces()),
    ];

    private readonly TContext _db;

    /// <summary>The host's start creates one, and so fails if the context is not set up.</summary>
    public InboxMiddleware(TContext db, IServiceProvider services)
    {
        _ = DbOutbox.Of(db);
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
        if (context.Group is { } group)
        {
            await _db.HandleOnceAsync(group, context.Message, () => next(context), stop)
                .ConfigureAwait(false);
            return;
        }

        // A request is started at most once, so it needs no record. Most only read, and must not
        // wait for the lock of a transaction.
        try
        {
            await next(context).ConfigureAwait(false);
            await _db.SaveChangesAsync(stop).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // Outer middleware may try again, and must not save what this attempt has added.
            _db.ChangeTracker.Clear();
            throw;
        }
    }

    private static IEnumerable<Type> BaseTypesOf(Type type) =>
        type == typeof(object) ? [] : [type, .. BaseTypesOf(type.BaseType!)];
}
