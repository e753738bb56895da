using Gossip.Actors.Protocol;

namespace Gossip.Simulation;

/// <summary>
/// What a peer says that it holds moves our own clock: "I have heard of it" taken for "I hold it".
/// </summary>
internal sealed class ClockFromPeer : Mutation
{
    public override IStateMachine Wrap(MachineId id, IStateMachine stateMachine) =>
        id is MachineId.VersionVectors ? new Gullible(stateMachine) : stateMachine;

    private sealed class Gullible(IStateMachine ledger) : IStateMachine
    {
        private readonly Dictionary<(TopicId, LogId), long> _heads = [];

        public void Handle(Signal signal, ClockReading now, Outbox outbox)
        {
            if (signal is Signal.Advanced(var topic, var mine))
            {
                _heads[(topic, mine.Log)] = mine.Holdings.Head;
            }

            ledger.Handle(signal, now, outbox);
            foreach (var (of, digest) in RowsOf(signal))
            {
                if (digest.Holdings.Head > _heads.GetValueOrDefault((of, digest.Log)))
                {
                    _heads[(of, digest.Log)] = digest.Holdings.Head;
                    ledger.Handle(new Signal.Advanced(of, digest), now, outbox);
                }
            }
        }

        private static IEnumerable<(TopicId Topic, LogDigest Row)> RowsOf(
            Signal signal) => signal switch
            {
                Signal.Received(_, _, GossipMessage.Heads heads, _) =>
                    heads.Rows.Select(digest => (heads.Topic, digest)),
                Signal.Received(_, _, GossipMessage.AntiEntropy step, _) =>
                    step.Topics.SelectMany(t => t.Rows.Select(digest => (t.Topic, digest))),
                _ => [],
            };
    }
}
