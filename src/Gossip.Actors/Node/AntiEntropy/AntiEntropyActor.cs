namespace Gossip.Actors.Node.AntiEntropy;

/// <summary>
/// The timer-driven anti-entropy, <c>/user/gossip/anti-entropy</c>. It runs
/// <see cref="AntiEntropyMachine"/>, which sets a timer (<see cref="Signal.RoundDue"/>) and then
/// starts a round in which the topics are compared with those of one peer. It also answers callers
/// that asked for a round.
/// </summary>
internal sealed class AntiEntropyActor(
    SupervisedMachine machine, NodeContext node, EffectRunner effects, NodeFacts facts)
    : RestartingActor(machine, node, effects)
{
    protected override IEnumerable<Signal> InitialSignals =>
        facts.Restrictions is { } restrictions ? [restrictions] : [];

    protected override Task<IStateMachine> CreateAsync() => Task.FromResult<IStateMachine>(
        new AntiEntropyMachine(Node.Options, RandomSource.NewGenerator()));

    protected override void Perform(Effect effect)
    {
        if (effect is Effect.SyncDone(var call, var results))
        {
            Effects.Calls.Answer(call, results);
        }
        else
        {
            base.Perform(effect);
        }
    }
}
