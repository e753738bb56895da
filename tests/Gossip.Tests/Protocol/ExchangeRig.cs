using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Peers;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>One node's peer exchange by itself, and what came out of it.</summary>
internal sealed class ExchangeRig
{
    private readonly Link _link;
    private readonly SimulatedKeys _keys;
    private readonly PeerExchange _exchange;

    public ExchangeRig(
        int number, PeerRecord[] saved, GossipDiscoveryOptions? options = null,
        string? address = null)
    {
        (_link, _keys) = (new(number), new(number));
        _exchange = new(
            new(_keys.Self, 1, "test", address ?? $"node-{number}:1"), _keys,
            new() { Discovery = options ?? new() }, new Random(number), [.. saved]);
        Tell(new Signal.Started());
    }

    public ClockReading Now { get; set; } = new(TimeSpan.Zero, 1_767_225_600_000);

    /// <summary>Every address that the node knows, its own included.</summary>
    public ImmutableArray<PeerRecord> Known { get; private set; } = [];

    /// <summary>What it would dial.</summary>
    public ImmutableArray<PeerRecord> Dialable { get; private set; } = [];

    public List<Effect> Effects { get; } = [];

    /// <summary>Signed addresses of nodes that do not run.</summary>
    public static PeerRecord[] Records(int first, int count) =>
        [.. Enumerable.Range(first, count).Select(i => Record(i, $"node-{i}:1"))];

    public static PeerRecord Record(
        int number, string address, long time = 1_767_225_600_000, string network = "test")
    {
        var keys = new SimulatedKeys(number);
        return PeerRecord.Sign(new(keys.Self, 1, network, address), keys, time);
    }

    /// <summary>What it says to its peer after these signals.</summary>
    public GossipMessage[] Tell(params Signal[] signals)
    {
        var outbox = new Outbox();
        var said = new List<GossipMessage>();
        foreach (var signal in signals)
        {
            _exchange.Handle(signal, Now, outbox);
            foreach (var effect in outbox.Drain())
            {
                Effects.Add(effect);
                switch (effect)
                {
                    case Effect.Tell(Signal.Send(_, var message)):
                        said.Add(message);
                        break;
                    case Effect.Tell(Signal.PeersKnown(var peers)):
                        Dialable = peers;
                        break;
                    case Effect.Show(StatusView.KnownPeers(var known)):
                        Known = known;
                        break;
                }
            }
        }

        return [.. said];
    }

    /// <summary>Asks this node directly.</summary>
    public GossipMessage.PeersResponse Ask(GossipMessage.PeersRequest request) =>
        (GossipMessage.PeersResponse)Tell(
            new Signal.Received(_link, new SimulatedKeys(0).Self, request, 1)).Single();

    /// <summary>
    /// Connects the two, and lets them talk until nobody has anything to say. Returns the answers.
    /// </summary>
    public List<GossipMessage.PeersResponse> Meet(ExchangeRig other) => Talk(
        other, Tell(new Signal.PeerUp(other._link, other.AsPeer)),
        other.Tell(new Signal.PeerUp(_link, AsPeer)));

    /// <summary>Ends the connection.</summary>
    public void Part(ExchangeRig other)
    {
        Tell(new Signal.PeerDown(other._link, "gone"));
        other.Tell(new Signal.PeerDown(_link, "gone"));
    }

    /// <summary>The time to ask again has come.</summary>
    public List<GossipMessage.PeersResponse> AskAgain(ExchangeRig other) =>
        Talk(other, Tell(new Signal.PeerExchangeDue()), []);

    private Peer AsPeer => new(_keys.Self, 1, "", null) { ExchangesPeers = true };

    private List<GossipMessage.PeersResponse> Talk(
        ExchangeRig other, GossipMessage[] ours, GossipMessage[] theirs)
    {
        var answers = new List<GossipMessage.PeersResponse>();
        var waiting = new Queue<(ExchangeRig From, ExchangeRig To, GossipMessage Said)>(
            [.. ours.Select(m => (this, other, m)), .. theirs.Select(m => (other, this, m))]);
        while (waiting.TryDequeue(out var next))
        {
            answers.AddRange(new[] { next.Said }.OfType<GossipMessage.PeersResponse>());
            var reply = next.To.Tell(
                new Signal.Received(next.From._link, next.From._keys.Self, next.Said, 1));
            reply.ToList().ForEach(m => waiting.Enqueue((next.To, next.From, m)));
        }

        return answers;
    }
}
