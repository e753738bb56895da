using Gossip.Actors.Protocol;

namespace Gossip.Simulation;

/// <summary>
/// The first proof that arrives closes a log for ever: a closure depends on the order of arrival.
/// </summary>
internal sealed class ArrivalClosure : Mutation
{
    public override IStateMachine Wrap(MachineId id, IStateMachine stateMachine) =>
        id is MachineId.Topic ? new Stubborn(stateMachine) : stateMachine;

    private sealed class Stubborn(IStateMachine replica) : IStateMachine
    {
        private readonly HashSet<LogId> _closed = [];

        public void Handle(Signal signal, ClockReading now, Outbox outbox)
        {
            replica.Handle(Deaf(signal), now, outbox);
            foreach (var effect in outbox.Drain())
            {
                if (effect is Effect.Persist(var commit))
                {
                    _closed.UnionWith(commit.Logs.Where(l => l.Closure is not null)
                        .Select(l => l.Log));
                }

                outbox.Add(effect);
            }
        }

        private Signal Deaf(Signal signal) => signal switch
        {
            Signal.Received { Message: GossipMessage.Announcement said } received => received with
            {
                Message = said with
                {
                    Entries = said.Entries.RemoveAll(e => _closed.Contains(e.Header.Log)),
                    Proofs = said.Proofs.RemoveAll(p => _closed.Contains(p.First.Header.Log)),
                },
            },
            Signal.Received { Message: GossipMessage.PullResponse said } received => received with
            {
                Message = said with
                {
                    Entries = said.Entries.RemoveAll(e => _closed.Contains(e.Header.Log)),
                    Headers = said.Headers.RemoveAll(h => _closed.Contains(h.Header.Log)),
                    Proofs = said.Proofs.RemoveAll(p => _closed.Contains(p.First.Header.Log)),
                },
            },
            _ => signal,
        };
    }
}
