namespace Gossip.Actors.Node.VectorClocks;

/// <summary>
/// The vector-clock bookkeeping, <c>/user/gossip/vector-clocks</c>. It runs
/// <see cref="VersionVectors"/>, which tracks how far this node and each peer have come in every
/// log, and it tells publishes that wait for peers when a peer has their entry.
/// </summary>
internal sealed class VectorClockActor(
    SupervisedMachine machine, NodeContext node, EffectRunner effects, CarriedTopics topics,
    ReplicationAcks acks, RetentionHolds holds)
    : RestartingActor(machine, node, effects)
{
    protected override IEnumerable<Signal> InitialSignals => topics.Carried;

    protected override Task<IStateMachine> CreateAsync() =>
        Task.FromResult<IStateMachine>(new VersionVectors(Node.Self, Node.Options)
        {
            SharesStore = holds.Shared is not null,
        });

    protected override Signal AddFacts(Signal signal, ClockReading now) =>
        signal is Signal.PeerCompared { IsEqual: true, Peer: { } peer } compared
            && holds.Shared?.IsSeat(peer) == false
            ? compared with { IsOutsideSharedStore = true }
            : signal;

    protected override void Perform(Effect effect)
    {
        if (effect is Effect.ReportPeerHolds held)
        {
            acks.Claim(held.Topic, held.Log, held.Link, held.Holder, held.Head, held.First);
        }
        else if (effect is Effect.ShowHolders(var call, var holders))
        {
            Effects.Calls.Answer(call, holders);
        }
        else if (effect is Effect.ShowSoleCopies sole)
        {
            Effects.Calls.Answer(sole.Call, sole.Found);
        }
        else
        {
            base.Perform(effect);
        }
    }
}
