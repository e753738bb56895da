using System.Collections.Immutable;

namespace Gossip.Actors.Node.Deletion;

/// <summary>
/// Limits what is stored, <c>/user/gossip/retention</c>. It runs <see cref="Retention"/>, which
/// decides which entries can be deleted. It measures the topics for it, and lets the consumers
/// save their state before it tells a topic to delete.
/// </summary>
internal sealed class RetentionActor(
    SupervisedMachine machine, NodeContext node, EffectRunner effects, CarriedTopics topics,
    IEntryStore store, NodeFacts facts, RetentionHolds holds, ReplayHolds replayHolds,
    AgeReports ages, IReadOnlyList<ITopicConsumer> consumers, ReplayCheck replays)
    : RestartingActor(machine, node, effects)
{
    private readonly QuotaAlarm _quotas = new(node, effects.Reports);
    private readonly ExpiredEntries _expired = new(node, store, replays);

    /// <summary>A topic is measured again only when its deletion in steps has ended.</summary>
    private readonly Dictionary<TopicId, Task> _stepping = [];

    protected override IEnumerable<Signal> InitialSignals => topics.Carried;

    protected override Task<IStateMachine> CreateAsync() =>
        Task.FromResult<IStateMachine>(new Retention(Node.Options));

    protected override Signal AddFacts(Signal signal, ClockReading now)
    {
        if (holds.Shared is not { } shared)
        {
            return signal;
        }

        var lookedAt = signal is Signal.SweepDue ? topics.Carried
            : signal is Signal.TopicCarried carried ? [carried]
            : [];
        foreach (var (topic, _) in lookedAt)
        {
            Inform(new Signal.SharedLimitsChecked(topic, shared.IsBounded(topic)), now);
        }

        return signal is Signal.StorageMeasured measured
            ? measured with { Shared = shared.Describe(measured) }
            : signal;
    }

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
            case Effect.Tell(Signal.Trim { Steps.Length: > 1 } trim):
                Run(_stepping[trim.Topic] = TrimInStepsAsync(trim));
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
        if (_stepping.Remove(measure.Topic, out var steps))
        {
            await steps.ConfigureAwait(false);
        }

        var isFirstCopy = facts.FirstCopies.ContainsKey(measure.Topic);
        var clockJumps = holds.Shared?.ClockJumps ?? 0;
        if (await AskStoreAsync(measure).ConfigureAwait(false) is Signal.StorageMeasured measured)
        {
            measured = measured with
            {
                IsFirstCopy = isFirstCopy,
                ActorPosition = consumers.Min(consumer => consumer.LowestPositionIn(measure.Topic)),
            };
            measured = await replayHolds.ApplyAsync(measured, store, Node.Stopping)
                .ConfigureAwait(false);
            measured = await holds.ApplyAsync(measured, store, Node.Stopping).ConfigureAwait(false);
            if (holds.Shared is { } shared)
            {
                measured = await shared.ApplyAsync(measured, clockJumps, Node.Stopping)
                    .ConfigureAwait(false);
            }

            if (holds.Holders is { } holders)
            {
                measured = await holders.ApplyAsync(measured, Node.Stopping).ConfigureAwait(false);
            }

            if (measure.FindsExpired)
            {
                measured = await _expired
                    .ApplyAsync(measured, topics.NameOf(measure.Topic), Node.Stopping)
                    .ConfigureAwait(false);
            }

            Answer(measured);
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

            // A test that advances its clock needs no warning about that.
            var intended = TimeSpan.FromMilliseconds(Math.Clamp(leap, 0, Node.Clock.Advance));
            Answer(followed with { Leap = followed.Leap - intended });
        }
    }

    private async Task TrimAsync(Signal.Trim trim)
    {
        await SaveAsync(trim.Topic).ConfigureAwait(false);
        var floors = await ClipAsync(trim.Topic, trim.Floors).ConfigureAwait(false);
        Node.Stopping.ThrowIfCancellationRequested();
        if (!floors.IsEmpty)
        {
            Effects.Router.Tell(trim with { Floors = floors });
        }
    }

    private Task SaveAsync(TopicId topic) =>
        Task.WhenAll(consumers.Select(consumer => consumer.SaveAsync(topic)));

    private Task<ImmutableArray<Dot>> ClipAsync(TopicId topic, ImmutableArray<Dot> floors) =>
        holds.Shared?.ClipAsync(topic, floors, Node.Stopping) ?? Task.FromResult(floors);

    /// <summary>Publishes that arrive during a step are stored before the next one.</summary>
    private async Task TrimInStepsAsync(Signal.Trim trim)
    {
        await SaveAsync(trim.Topic).ConfigureAwait(false);
        try
        {
            foreach (var step in trim.Steps)
            {
                var floors = await ClipAsync(trim.Topic, step).ConfigureAwait(false);
                Node.Stopping.ThrowIfCancellationRequested();
                var (call, stored) =
                    Effects.Calls.Begin<ImmutableArray<Receipt>>(new MachineId.Topic(trim.Topic));
                Effects.Router.Tell(new Signal.TrimStep(trim.Topic, call, floors));
                await stored.ConfigureAwait(false);
            }
        }
        catch (GossipException)
        {
            // The topic reports its own faults, and the next sweep selects the rest again.
        }
    }
}
