using Gossip.Actors;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.NodeSimulation;

/// <summary>
/// One of four middleware, of which two are registered before the inbox and two after it. The
/// arguments "before" and "after" of an input say what they do, beginning with the outermost.
/// </summary>
internal abstract class ScriptedMiddleware(string side, int place) : IMessageMiddleware
{
    public Task InvokeAsync(MessageContext context, MessageDelegate next)
    {
        var attempt = context.Services.GetRequiredService<HandlerAttempt>();
        var db = context.Services.GetRequiredService<HandlerDatabase>();
        if (this is not First)
        {
            return FollowScriptAsync();
        }

        db.Attempt = attempt;
        return attempt.ObserveAsync((string)context.Message.Value, FollowScriptAsync);

        async Task FollowScriptAsync()
        {
            var name = $"{side}{place}";
            switch (attempt.Input.FindMiddleware(side, place))
            {
                case "retry":
                    await attempt.RetryAsync(() => next(context));
                    break;
                case "audit":
                    db.AddCharge(attempt, name);
                    await db.CountAsync(attempt, context.CancellationToken);
                    await next(context);
                    break;
                case "fail-early":
                    attempt.FailOnce(name);
                    await next(context);
                    break;
                case "fail-late":
                    await next(context);
                    attempt.FailOnce(name);
                    break;
                case "crash-late":
                    await next(context);
                    await attempt.CrashOnceAsync(name);
                    break;
                default:
                    await next(context);
                    break;
            }
        }
    }

    internal sealed class First() : ScriptedMiddleware("before", 0);

    internal sealed class Second() : ScriptedMiddleware("before", 1);

    internal sealed class Third() : ScriptedMiddleware("after", 0);

    internal sealed class Fourth() : ScriptedMiddleware("after", 1);
}
