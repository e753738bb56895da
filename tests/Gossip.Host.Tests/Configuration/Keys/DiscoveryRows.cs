using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Peers;
using Gossip.Host.Configuration;
using Gossip.Host.Node;

namespace Gossip.Host.Tests.Configuration.Keys;

/// <summary>Keys that say of whom a node hears, and whom of them it dials.</summary>
internal static class DiscoveryRows
{
    private static readonly ClockReading Now = new(TimeSpan.Zero, 1);

    private static readonly Lazy<PeerRecord[]> Peers = new(() =>
        [.. Enumerable.Range(1, 20).Select(i => Signed($"peer-{i}:1"))]);

    public static readonly KeyRow[] All =
    [
        new("discovery.exchange", "false", "tells nobody", s => MachineRows.Greeting(s)
            .Ask(Now.Elapsed, new Signal.Started()).Messages()
            .OfType<GossipMessage.Hello>().Single().ExchangesPeers ? "tells" : "tells nobody"),
        new("discovery.connections", "5", "5 dials", Dials),
        new("discovery.dials-max", "3", "3 dials", Dials),
        new("discovery.peers-max", "4", "4 known", s => Known(s, new Signal.Started())),
        new("discovery.peers-per-source-max", "4", "4 known", s => Known(
            s,
            new Signal.PeerUp(
                Bench.Link, new(Bench.Theirs.Self, 1, "", null) { ExchangesPeers = true }),
            new Signal.Received(
                Bench.Link, Bench.Theirs.Self,
                new GossipMessage.PeersResponse(1, 0, [.. Peers.Value]), 1))),
        new("discovery.interval", "2 s", "2 s", s => Exchange(s, [])
            .Ask(Now.Elapsed, [.. Enumerable.Repeat(new Signal.PeerExchangeDue(), 9)])
            .Timer<Signal.PeerExchangeDue>()),
        new("discovery.multicast", $"true, {KeyRow.Open}", "on the LAN", s =>
            LanDiscovery.Decide(s.Options).Discovery.Multicast == MulticastMode.On
                ? "on the LAN"
                : "nowhere"),
    ];

    private static PeerExchange Exchange(Settings s, PeerRecord[] saved) =>
        new(Bench.Self, Bench.Own, s.Options, new Bench.Middle(), [.. saved]);

    /// <summary>How many peers are known after this signal; at the start those of a file.</summary>
    private static string Known(Settings s, params Signal[] signals)
    {
        var view = Exchange(s, signals is [Signal.Started] ? Peers.Value : [])
            .Ask(Now.Elapsed, signals).OfType<Effect.Show>().Last();
        return $"{((StatusView.KnownPeers)view.View).All.Length} known";
    }

    private static string Dials(Settings s)
    {
        var book = new PeerBook(Bench.Self, s.Options, new Bench.Middle(), []);
        var dials = book.Ask(Now.Elapsed, new Signal.PeersKnown([.. Peers.Value]))
            .OfType<Effect.Dial>();
        return $"{dials.Count()} dials";
    }

    private static PeerRecord Signed(string address)
    {
        var signer = P256Signer.Generate();
        return PeerRecord.Sign(new(signer.Self, 1, "test", address), signer, 1);
    }
}
