using System.Runtime.CompilerServices;
using Gossip.Actors.Hosting;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Adds the inbox to the middleware of a node's handlers.</summary>
public static class GossipInboxExtensions
{
    /// <summary>The inboxes of each builder. One without a handler covers all of them.</summary>
    private static readonly ConditionalWeakTable<GossipBuilder, List<(Type Context, Type? Handler)>>
        Covered = [];

    /// <summary>
    /// Lets each consumer group handle a message once. A handler's changes, the messages that it
    /// publishes and a record under the group's name are committed in one transaction. A responder
    /// gets no record, and its changes are saved when it returns. The inbox runs inside all other
    /// middleware.
    /// </summary>
    /// <typeparam name="TContext">A context that has <c>AddGossipOutbox</c>.</typeparam>
    /// <exception cref="InvalidOperationException">A handler has another inbox.</exception>
    public static GossipBuilder UseInbox<TContext>(this GossipBuilder gossip)
        where TContext : DbContext
    {
        Cover(gossip, typeof(TContext), null);
        return gossip.UseMiddleware<MiddlewareReset<TContext>>()
            .UseMiddleware<InboxMiddleware<TContext>>();
    }

    /// <summary>Does what <see cref="UseInbox{TContext}"/> does, for one class.</summary>
    /// <typeparam name="TContext">A context that has <c>AddGossipOutbox</c>.</typeparam>
    /// <typeparam name="THandler">The class of a group's handler or of a responder.</typeparam>
    /// <exception cref="InvalidOperationException">The handler has another inbox.</exception>
    public static GossipBuilder UseInbox<TContext, THandler>(this GossipBuilder gossip)
        where TContext : DbContext
        where THandler : class
    {
        Cover(gossip, typeof(TContext), typeof(THandler));
        return gossip.UseMiddleware<MiddlewareReset<TContext>, THandler>()
            .UseMiddleware<InboxMiddleware<TContext>, THandler>();
    }

    /// <summary>
    /// If the outer of two inboxes failed to commit, the inner one would skip the retry, and the
    /// handler's changes would be lost.
    /// </summary>
    private static void Cover(GossipBuilder gossip, Type context, Type? handler)
    {
        var covered = Covered.GetOrCreateValue(gossip);
        if (covered.Exists(other => other.Context != context
            && (other.Handler is null || handler is null || other.Handler == handler)))
        {
            throw new InvalidOperationException(
                "A handler can have only one inbox. To use several contexts, choose one for each "
                + "handler with UseInbox<TContext, THandler>(), and remove UseInbox<TContext>().");
        }

        covered.Add((context, handler));
    }
}
