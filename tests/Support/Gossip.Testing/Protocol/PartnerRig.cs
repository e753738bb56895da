using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Sessions;

namespace Gossip.Tests.Protocol;

/// <summary>
/// The rounds that one node begins with peers who hold the same, on virtual time. Peers are
/// numbered from 1.
/// </summary>
public sealed class PartnerRig
{
    private static readonly TopicId Topic = TopicId.OfPublic(new("news"));

    private readonly AntiEntropyMachine _rounds;
    private readonly Did[] _peers;
    private readonly PriorityQueue<Signal, TimeSpan> _timers = new();
    private readonly Outbox _outbox = new();
    private TimeSpan _now;
    private Hash _summary;
    private long _begun;

    public PartnerRig(GossipOptions options, int peers)
    {
        _rounds = new(options, new Random(7));
        _peers = [.. Enumerable.Range(0, peers).Select(_ => P256Signer.Generate().Self)];
        for (var i = 1; i <= peers; i++)
        {
            Tell(new Signal.Subscribed(new(i), _peers[i - 1], Topic, true));
        }

        Tell(new Signal.Started());
    }

    /// <summary>Peers that answer nothing.</summary>
    public HashSet<int> Silent { get; } = [];

    /// <summary>Messages to peers and from them, until now.</summary>
    public int Messages { get; private set; }

    public void Quarantine(params int[] peers) => Tell(Signal.PeerRestrictions.None with
    {
        Quarantined = [.. peers.Select(peer => _peers[peer - 1])],
    });

    /// <summary>Plays a round that this peer begins, and that ends equal.</summary>
    public void Begin(int peer) => Tell(new Signal.Received(
        new(peer), _peers[peer - 1],
        new GossipMessage.AntiEntropy(++_begun, true, RoundStep.Summary, _summary, []), 0));

    /// <summary>Runs for so long; returns with whom rounds began, interval by interval.</summary>
    public int[][] Run(TimeSpan time)
    {
        var intervals = new List<int[]>();
        for (var end = _now + time;
            _timers.TryPeek(out var signal, out var at) && at <= end;)
        {
            _timers.Dequeue();
            _now = at;
            var begun = Tell(signal);
            if (signal is Signal.RoundDue)
            {
                intervals.Add(begun);
            }
        }

        return [.. intervals];
    }

    /// <summary>Returns the peers with which rounds began.</summary>
    private int[] Tell(Signal told)
    {
        var begun = new List<int>();
        var signals = new Queue<Signal>([told]);
        while (signals.TryDequeue(out var signal))
        {
            _rounds.Handle(signal, new(_now, 1), _outbox);
            foreach (var effect in _outbox.Drain())
            {
                switch (effect)
                {
                    case Effect.After(var delay, var later):
                        _timers.Enqueue(later, _now + delay);
                        break;
                    case Effect.Tell(Signal.TakeSnapshot(var link, var id)):
                        begun.Add((int)link.Number);
                        signals.Enqueue(new Signal.SnapshotTaken(link, id, []));
                        break;
                    case Effect.Tell(Signal.Send(var link, GossipMessage.AntiEntropy said)):
                        Messages++;
                        _summary = said.Summary;
                        if (said.IsInitiator && !Silent.Contains((int)link.Number))
                        {
                            signals.Enqueue(Equal(link, said));
                        }

                        break;
                }
            }
        }

        return [.. begun];
    }

    private Signal.Received Equal(Link link, GossipMessage.AntiEntropy said)
    {
        Messages++;
        return new(link, _peers[link.Number - 1], said with
        {
            IsInitiator = false,
            Step = RoundStep.Equal,
        }, 0);
    }
}
