using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Peers;

namespace Gossip.Tests.Protocol;

/// <summary>How many of the peers that it knows does a node connect to?</summary>
[Row("C4")]
public sealed class KnownPeerDialTests
{
    private static readonly PeerRecord[] Known = ExchangeRig.Records(10, 50);

    private int _links;

    [Fact]
    public void Known_peers_are_dialled_a_few_at_once_until_enough_are_connected()
    {
        var book = Book(new() { Connections = 8, DialsMax = 3 });
        var dialled = Dials(Ask(book, new Signal.PeersKnown([.. Known])));
        Assert.Equal(3, dialled.Count);
        for (var i = 0; i < dialled.Count; i++)
        {
            dialled.AddRange(Dials(Ask(book, Up(dialled[i], dialled[i]))));
        }

        Assert.Equal(8, dialled.Distinct().Count());
        Assert.Equal(8, dialled.Count);
    }

    /// <summary>Strangers could take all places: some links are always of its own choice.</summary>
    [Fact]
    public void A_quarter_is_dialled_however_many_have_connected()
    {
        var book = Book(new() { Connections = 8 });
        foreach (var stranger in ExchangeRig.Records(100, 20))
        {
            Ask(book, Up(stranger.Address, null, 100 + _links));
        }

        Assert.Equal(2, Dials(Ask(book, new Signal.PeersKnown([.. Known]))).Count);
    }

    /// <summary>Of a small region in a large network chance would find nobody.</summary>
    [Fact]
    public void Some_of_the_own_region_are_dialled_however_many_others_are_there()
    {
        PeerRecord[] near = [.. ExchangeRig.Records(200, 9).Select(r => r with { Region = "eu" })];
        var book = Book(new() { Connections = 8 }, region: "eu");
        foreach (var stranger in ExchangeRig.Records(100, 20))
        {
            Ask(book, Up(stranger.Address, null, 100 + _links));
        }

        // Half of the connections, and not the two that are missing of other reasons besides.
        var dialled = Dials(Ask(book, new Signal.PeersKnown([.. Known, .. near])));
        Assert.Equal(4, dialled.Count);
        Assert.Empty(dialled.Except(near.Select(peer => peer.Address)));

        foreach (var address in dialled)
        {
            var did = near.Single(peer => peer.Address == address).Did;
            Assert.Empty(Dials(Ask(book, new Signal.PeerUp(
                new(++_links), new(did, 1, address, address) { Region = "eu" }))));
        }
    }

    [Fact]
    public void Who_never_answers_is_given_up_and_another_is_dialled()
    {
        var book = Book(new() { Connections = 1 });
        var first = Dials(Ask(book, new Signal.PeersKnown([.. Known]))).Single();
        var effects = new List<Effect>();
        for (var attempt = 1; attempt <= 5; attempt++)
        {
            effects = Ask(
                book, new Signal.DialFailed(first, GoodbyeCode.None, "nobody is there"),
                new Signal.RedialDue(first, attempt));
        }

        Assert.Equal(
            first,
            effects.OfType<Effect.Tell>().Select(e => e.Signal).OfType<Signal.PeerUnreachable>()
                .Single().Peer.Address);
        Assert.NotEqual(first, Dials(effects).Single());
        Assert.Empty(effects.OfType<Effect.RaiseEvent>());
    }

    [Fact]
    public void A_false_address_is_reported_when_another_node_answers_there()
    {
        var book = Book(new() { Connections = 1 });
        var address = Dials(Ask(book, new Signal.PeersKnown([.. Known]))).Single();
        Assert.Equal(
            address,
            Ask(book, Up(address, address, 99)).OfType<Effect.Tell>().Select(e => e.Signal)
                .OfType<Signal.PeerUnreachable>().Single().Peer.Address);
    }

    [Fact]
    public void A_crowded_node_lets_a_peer_in_only_until_it_knows_others()
    {
        // Of 16 connections 8 may be accepted, and 6 of them may stay.
        var book = Book(new(), new() { ConnectionsMax = 16 });
        var effects = ExchangeRig.Records(100, 8)
            .SelectMany(peer => Ask(book, Up(peer.Address, null, 100 + _links))).ToList();
        var visits = effects.OfType<Effect.After>().Select(e => e.Signal)
            .OfType<Signal.VisitOver>().ToArray();
        Assert.Equal([7, 8], visits.Select(v => v.Link.Number));

        var goodbye = Ask(book, visits[0]).OfType<Effect.Tell>().Select(e => e.Signal)
            .OfType<Signal.Send>().Single();
        Assert.Equal(GoodbyeCode.Full, ((GossipMessage.Goodbye)goodbye.Message).Code);
    }

    private static PeerBook Book(
        GossipDiscoveryOptions discovery, GossipLimitOptions? sizes = null, string region = "")
        => new(
            new(Some.Author(1), 1, "test", "self:1") { Region = region },
            new() { Discovery = discovery, Sizes = sizes ?? new() }, new Random(1), []);

    /// <summary>The peer of this number, or the one whose address was told.</summary>
    private Signal.PeerUp Up(string address, string? dialled, int? number = null)
    {
        var did = number is { } other
            ? ExchangeRig.Records(other, 1)[0].Did
            : Known.Single(k => k.Address == address).Did;
        return new(new(++_links), new(did, 1, address, dialled) { ExchangesPeers = true });
    }

    private static List<string> Dials(IEnumerable<Effect> effects) =>
        [.. effects.OfType<Effect.Dial>().Select(dial => dial.Address)];

    private static List<Effect> Ask(PeerBook book, params Signal[] signals)
    {
        var outbox = new Outbox();
        foreach (var signal in signals)
        {
            book.Handle(signal, new(TimeSpan.Zero, 1), outbox);
        }

        return [.. outbox.Drain()];
    }
}
