using Gossip.Actors;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Runs a handler in the transaction of the inbox, and saves its changes.</summary>
internal sealed class InboxMiddleware<TContext> : IMessageMiddleware
    where TContext : DbContext
{
    private readonly TContext _db;

    /// <summary>The host's start creates one, and so fails if the context is not set up.</summary>
    public InboxMiddleware(TContext db)
    {
        _ = DbOutbox.Of(db);
        _db = db;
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
        await next(context).ConfigureAwait(false);
        await _db.SaveChangesAsync(stop).ConfigureAwait(false);
    }
}
