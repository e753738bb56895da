using Gossip.Actors;
using Gossip.EntityFrameworkCore;

namespace Gossip.NodeSimulation;

/// <summary>Follows the script of an input, as an application would write it.</summary>
/// <remarks>
/// The value of a publish is its content: "same" in every run, "new" in every run, or the items
/// that are still "open", of which each run finds one fewer. The value of a timer is its key. With
/// "vary", its content is new in every run.
/// </remarks>
internal abstract class ScriptedHandler(
    HandlerAttempt attempt, HandlerDatabase db, IGossipPublisher publisher)
    : IMessageHandler<string>
{
    private const string Topic = HandlersFeature.OutputTopic;
    private const int Items = 3;

    private HandlerInput Input => attempt.Input;

    public async Task HandleAsync(Message<string> message, CancellationToken cancellationToken)
    {
        attempt.BeginRun();
        foreach (var (index, (verb, value)) in Input.Script.Index())
        {
            await PerformAsync(verb, value, $"{index}", cancellationToken);
        }
    }

    private async Task PerformAsync(string verb, string value, string place, CancellationToken stop)
    {
        switch (verb)
        {
            case "row":
                db.AddCharge(attempt, place);
                break;
            case "count":
                await db.CountAsync(attempt, stop);
                break;
            case "save":
                await db.SaveAsync(attempt, stop);
                break;
            case "wait":
                await Task.Delay(0.3.Seconds(), attempt.Instance.Process.Clock, stop);
                break;
            case "fail":
                attempt.FailOnce(place);
                break;
            case "crash":
                await attempt.CrashOnceAsync(place);
                break;
            case "set" or "db-set" or "cancel" or "db-cancel":
                await ChangeTimerAsync(verb, value, place, stop);
                break;
            default:
                await PublishAsync(verb, ListOutputs(value, place), stop);
                break;
        }
    }

    /// <summary>Equal outputs of one run are separate messages.</summary>
    private string[] ListOutputs(string content, string place) => content switch
    {
        "same" => [Input.Mark(place), Input.Mark(place)],
        "new" => [Input.MarkAnew(place)],
        _ => [.. Enumerable.Range(1, Items).Skip(Math.Min(attempt.Run, Items) - 1)
            .Select(item => Input.Mark($"{place}-item{item}"))],
    };

    private async Task PublishAsync(string verb, string[] outputs, CancellationToken stop)
    {
        foreach (var part in outputs.Chunk(verb is "many" or "batch" ? outputs.Length : 1))
        {
            if (verb == "db-publish")
            {
                attempt.Change(EffectKind.Output, part[0]);
                db.Publish(Topic, part[0]);
                continue;
            }

            await attempt.CallAsync(EffectKind.Output, part, null, () => verb switch
            {
                "publish" => publisher.PublishAsync(Topic, part[0], stop),
                "many" => publisher.PublishManyAsync(Topic, part, stop),
                "batch" =>
                    publisher.PublishBatchAsync(Topic, part.Select(OutgoingMessage.Of), stop),
                _ => throw Input.Step.Unknown(),
            });
        }
    }

    private async Task ChangeTimerAsync(
        string verb, string key, string place, CancellationToken stop)
    {
        var marker = Input.Step.Has("vary") ? Input.MarkAnew(place) : Input.Mark(place);
        var options = new PublishOptions { Delay = Input.Step.Duration("delay"), DelayKey = key };
        switch (verb)
        {
            case "set":
                await attempt.CallAsync(
                    EffectKind.Timer, [marker], key,
                    () => publisher.PublishAsync(Topic, marker, options, stop));
                break;
            case "cancel":
                await attempt.CallAsync(
                    EffectKind.Cancellation, [marker], key,
                    () => publisher.CancelDelayedAsync(Topic, key, stop));
                break;
            case "db-set":
                attempt.Change(EffectKind.Timer, marker, key);
                db.Publish(Topic, marker, options);
                break;
            default:
                attempt.Change(EffectKind.Cancellation, marker, key);
                db.CancelDelayed(Topic, key);
                break;
        }
    }

    internal sealed class WithInbox(
        HandlerAttempt attempt, HandlerDatabase db, IGossipPublisher publisher)
        : ScriptedHandler(attempt, db, publisher);

    internal sealed class WithoutInbox(
        HandlerAttempt attempt, HandlerDatabase db, IGossipPublisher publisher)
        : ScriptedHandler(attempt, db, publisher);
}
