using System.Runtime.ExceptionServices;
using Gossip.Actors.Api.Packages;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Actors.Hosting;

/// <summary>
/// Runs an application's handler inside its middleware, in a service scope for each message or
/// batch. Each part is created only when the message reaches it, so middleware can prepare its
/// services.
/// </summary>
internal sealed class ScopedHandler<THandler>
    where THandler : class
{
    private readonly IServiceScopeFactory _scopes;
    private readonly ScopedPart<THandler> _handler = new(typeof(THandler));
    private readonly ScopedPart<IMessageMiddleware>[] _middleware;
    private readonly IHandlerReview? _review;

    private ScopedHandler(IServiceProvider services, Type[] middleware)
    {
        _scopes = services.GetRequiredService<IServiceScopeFactory>();
        _review = services.GetService<IHandlerReview>();
        _middleware = Array.ConvertAll(middleware, t => new ScopedPart<IMessageMiddleware>(t));
    }

    /// <summary>
    /// Creates each part once, because a missing service must stop the host instead of making every
    /// message fail.
    /// </summary>
    public static async Task<ScopedHandler<THandler>> CreateAsync(
        IServiceProvider services, MiddlewareRegistry middleware)
    {
        var scoped = new ScopedHandler<THandler>(services, middleware.Around(typeof(THandler)));
        var scope = scoped._scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            foreach (var part in scoped._middleware)
            {
                await part.CheckAsync(scope.ServiceProvider).ConfigureAwait(false);
            }

            await scoped._handler.CheckAsync(scope.ServiceProvider).ConfigureAwait(false);
        }

        return scoped;
    }

    /// <summary>Returns the context's reply. The group is null for a request.</summary>
    public async Task<object?> RunAsync(
        IReadOnlyList<Message<object>> messages, string? group,
        Func<THandler, MessageContext, Task> handle, CancellationToken stop)
    {
        var running = 0;
        var scope = _scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            var context = new MessageContext
            {
                Messages = messages,
                HandlerType = typeof(THandler),
                Services = scope.ServiceProvider,
                Group = group,
                CancellationToken = stop,
            };
            try
            {
                var run = _review?.RunAsync(context.Services, () => RunAllAsync(context));
                await (run ?? RunFromAsync(0, context)).ConfigureAwait(false);
            }
            catch (Exception) when (context.Refusal is not null)
            {
                // Outer middleware may have replaced the refusal, which is thrown below.
            }

            // Middleware that gives up on a message must not drop the others with it.
            if (messages.Count > 1 && (context.Refusal ?? Abandoned() ?? context.Failure) is { } e)
            {
                ExceptionDispatchInfo.Throw(e);
            }

            return context.Reply;
        }

        Exception? Abandoned() => Volatile.Read(ref running) == 0
            ? null
            : new TimeoutException("Middleware has not waited for the handler of a batch.");

        async Task<bool> RunAllAsync(MessageContext context)
        {
            await RunFromAsync(0, context).ConfigureAwait(false);
            return context.Failure is null;
        }

        async Task RunInnerAsync(int step, MessageContext context)
        {
            Interlocked.Increment(ref running);
            try
            {
                context.Failure = null;
                await RunFromAsync(step, context).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                context.Failure = e;
                throw;
            }
            finally
            {
                Interlocked.Decrement(ref running);
            }
        }

        Task RunFromAsync(int step, MessageContext context)
        {
            return context.Refusal is { } refusal ? Task.FromException(refusal)
                : step == _middleware.Length
                ? _handler.UseAsync(context.Services, handler => handle(handler, context))
                : _middleware[step].UseAsync(
                    context.Services, middleware => middleware.InvokeAsync(context, NextAsync));

            // The handler would not get the message of another context, but the inbox would.
            Task NextAsync(MessageContext passed) => passed == context
                ? RunInnerAsync(step + 1, context)
                : throw new InvalidOperationException(
                    "Middleware must pass on the context that it has received.");
        }
    }
}
