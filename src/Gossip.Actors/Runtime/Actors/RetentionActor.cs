using Gossip.Actors.Diagnostics;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Limits what is stored, <c>/user/gossip/retention</c>. It runs <see cref="Retention"/>, which
/// decides which entries can be deleted. It measures the topics for it, and waits for
/// <c>beforeTrim</c>, in which topic actors save their state, before it tells a topic to delete.
/// </summary>
internal sealed class RetentionActor(
    SupervisedMachine machine, NodeContext node, EffectRunner effects, CarriedTopics topics,
    IEntryStore store, NodeFacts facts, RetentionHolds holds, ReplayHolds replayHolds,
    AgeReports ages, Func<TopicId, Task> beforeTrim, Func<TopicId, long?> actorPosition)
    : RestartingActor(machine, node, effects)
{
    private readonly QuotaAlarm _quotas = new(node, effects.Reports);

    protected override IEnumerable<Signal> InitialSignals => topics.Carried;

    protected override Task<IStateMachine> CreateAsync() =>
        Task.FromResult<IStateMachine>(new Retention(Node.Options));

    protected override void Perform(Effect effect)
    {
        switch (effect)
        {
            case Effect.MeasureStorage measure:
                Run(MeasureAsync(measure));
                break;
            case Effect.FollowClock follow:
                Run(FollowClockAsync(follow));
                break;
            case Effect.Tell(Signal.Trim trim):
                Run(TrimAsync(trim));
                break;
            case Effect.Show(StatusView.Stored stored):
                _quotas.Raise(stored.Overruns);
                base.Perform(effect);
                break;
            default:
                base.Perform(effect);
                break;
        }
    }

    private async Task MeasureAsync(Effect.MeasureStorage measure)
    {
        var isFirstCopy = facts.FirstCopies.ContainsKey(measure.Topic);
        if (await AskStoreAsync(measure).ConfigureAwait(false) is Signal.StorageMeasured measured)
        {
            measured = measured with
            {
                IsFirstCopy = isFirstCopy,
                ActorPosition = actorPosition(measure.Topic),
            };
            measured = await replayHolds.ApplyAsync(measured, store, Node.Stopping)
                .ConfigureAwait(false);
            Answer(await holds.ApplyAsync(measured, store, Node.Stopping)
                .ConfigureAwait(false));
        }
    }

    private async Task FollowClockAsync(Effect.FollowClock follow)
    {
        var reading = Node.Now;
        if (await AskStoreAsync(follow).ConfigureAwait(false) is Signal.ClockFollowed followed)
        {
            var expected = follow.UnixMilliseconds - (long)followed.Leap.TotalMilliseconds;
            ages.NoteFollowed(reading, ClockLeap.Between(expected, follow.UnixMilliseconds, 0));
            var leap = (long)followed.Leap.TotalMilliseconds;
            if (follow.Expected is null && leap < -ClockJudge.Tolerance)
            {
                Node.Logger.ClockIsBehindStore(ClockOffsets.Show(leap));
            }

            Answer(followed);
        }
    }

    private async Task TrimAsync(Signal.Trim trim)
    {
        await beforeTrim(trim.Topic).ConfigureAwait(false);
        Effects.Router.Tell(trim);
    }
}
