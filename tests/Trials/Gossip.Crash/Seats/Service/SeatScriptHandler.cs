using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using static Gossip.Crash.SeatLayout;

namespace Gossip.Crash;

/// <summary>
/// Performs a <see cref="SeatScript"/>, and reports each step before and after its call. Each run
/// also adds a row, which shows afterwards whether the run has committed.
/// </summary>
internal class SeatScriptHandler(
    SeatContext db, IGossipPublisher publisher, SeatScriptHandler.Attempt attempt)
    : IMessageHandler<SeatScript>
{
    public static void Register(
        IServiceCollection services, GossipBuilder gossip, ConsumerGroupOptions options)
    {
        services.AddScoped<Attempt>();
        gossip.AddMessage<SeatScript>("script").AddMessage<SeatOutput>("output");
        gossip.UseMiddleware<Before, SeatScriptHandler>().UseMiddleware<After, SeatScriptHandler>();
        gossip.UseMiddleware<Before, InInbox>().UseInbox<SeatContext, InInbox>()
            .UseMiddleware<After, InInbox>();
        gossip.WithConsumerGroup<SeatScriptHandler, SeatScript>(Scripts, Shop, options);
        gossip.WithConsumerGroup<InInbox, SeatScript>(InboxScripts, Shop, options);
        gossip.WithConsumerGroup<Reader, SeatOutput>(Outputs, Shop, options);
    }

    public Task HandleAsync(Message<SeatScript> message, CancellationToken cancellationToken) =>
        message.Value.Inbox == SeatInbox.HandleOnce
            ? db.HandleOnceAsync(
                Shop, message, () => RunAsync(message, cancellationToken), cancellationToken)
            : RunAsync(message, cancellationToken);

    private static async Task RetryAsync(
        SeatRetry place, MessageContext context, MessageDelegate next)
    {
        try
        {
            await next(context);
        }
        catch (PlannedException) when (((SeatScript)context.Message.Value).Retry == place)
        {
            await next(context);
        }
    }

    private async Task RunAsync(Message<SeatScript> message, CancellationToken stop)
    {
        var (script, run) = (message.Value, SeatClock.Now.Ticks);
        var repeats = attempt.Runs++;
        var random = new Random(script.Seed ^ ((message.Attempt * 2) + repeats));
        var failsAt = message.Attempt + repeats <= script.Failures
            ? random.Next(script.Steps.Length + 1)
            : int.MaxValue;
        db.Add(new SeatContext.ScriptRun { Script = script.Number, Run = run });
        foreach (var (index, step) in script.Steps.Index().Take(failsAt))
        {
            if (!step.IsOptional || random.Next(2) == 0)
            {
                Report("began", index);
                await PerformAsync(script, step, step.OutputOf(script.Number, run), stop);
                Report("returned", index);

                // This gives a kill the chance to come between two steps.
                await Task.Delay(
                    TimeSpan.FromMilliseconds(random.Next(20)), TimeProvider.System, stop);
            }
        }

        if (failsAt != int.MaxValue)
        {
            throw new PlannedException();
        }

        Report("finished", script.Steps.Length);

        void Report(string what, int index) => Console.WriteLine(
            $"script {what} {script.Number} {run} {index} {SeatClock.Now.Ticks}");
    }

    private async Task PerformAsync(
        SeatScript script, SeatStep step, SeatOutput output, CancellationToken stop)
    {
        var options = step.Action == SeatAction.SetTimer
            ? new PublishOptions { Delay = step.Delay, DelayKey = script.DelayKey }
            : null;
        switch (step.Action, step.UsesContext)
        {
            case (SeatAction.Save, _):
                await db.SaveChangesAsync(stop);
                break;
            case (SeatAction.CancelTimer, true):
                db.CancelDelayed(Outputs, script.DelayKey);
                break;
            case (SeatAction.CancelTimer, false):
                await publisher.CancelDelayedAsync(Outputs, script.DelayKey, stop);
                break;
            case (_, true):
                db.Publish(Outputs, output, options);
                break;
            default:
                await publisher.PublishAsync(Outputs, output, options, stop);
                break;
        }
    }

    /// <summary>Counts the runs in the service scope of one attempt.</summary>
    internal sealed class Attempt
    {
        public int Runs { get; set; }
    }

    private sealed class InInbox(SeatContext db, IGossipPublisher publisher, Attempt attempt)
        : SeatScriptHandler(db, publisher, attempt);

    /// <summary>The outermost middleware, which also reports that a script is handled.</summary>
    private sealed class Before : IMessageMiddleware
    {
        public async Task InvokeAsync(MessageContext context, MessageDelegate next)
        {
            await RetryAsync(SeatRetry.BeforeInbox, context, next);
            var (message, script) = (context.Message, (SeatScript)context.Message.Value);
            if (script.FailsLate && message.Attempt == 1)
            {
                throw new PlannedException();
            }

            Console.WriteLine($"handled {message.Topic} {script.Number} {SeatClock.Now.Ticks}");
        }
    }

    private sealed class After : IMessageMiddleware
    {
        public Task InvokeAsync(MessageContext context, MessageDelegate next) =>
            RetryAsync(SeatRetry.AfterInbox, context, next);
    }

    /// <summary>Reports each output with its key, which tells a second one from a repeat.</summary>
    private sealed class Reader : IMessageHandler<SeatOutput>
    {
        public Task HandleAsync(Message<SeatOutput> message, CancellationToken cancellationToken)
        {
            var (script, label, run) = message.Value;
            Console.WriteLine($"script output {script} {run} {label} {SeatClock.Now.Ticks} "
                + message.IdempotencyKey);
            return Task.CompletedTask;
        }
    }

    private sealed class PlannedException() : Exception("A planned failure.");
}
