using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Undoes the changes of the middleware inside it after a failure. The inbox keeps them, but outer
/// middleware that tries again would have them made twice.
/// </summary>
internal sealed class MiddlewareReset<TContext> : ISeparatingMiddleware
    where TContext : DbContext
{
    public async Task InvokeAsync(MessageContext context, MessageDelegate next)
    {
        using var before = FindContext() is { } db ? TrackerSnapshot.Take(db) : null;
        try
        {
            await next(context).ConfigureAwait(false);
        }
        catch (Exception)
        {
            FindContext()?.ChangeTracker.Clear();
            before?.Restore();
            throw;
        }

        // This must not create the context, which may need what inner middleware sets.
        DbContext? FindContext() => UnsavedChanges.HasTracked(typeof(TContext))
            ? (DbContext?)context.Services.GetService(typeof(TContext))
            : null;
    }
}
