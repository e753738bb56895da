using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Peers;

namespace Gossip.Tests.Protocol;

/// <summary>Whom does a node dial when it is told of more addresses than it can use?</summary>
public sealed class PeerBookTests
{
    private static readonly GossipOptions Options = new()
    {
        Bootstrap = ["seed:1"],
        Sizes = new() { ConnectionsMax = 4 },
    };

    private readonly PeerBook _book = new(
        new(Some.Author(1), 1, "test", ""), Options, new Random(1), []);

    [Fact]
    public void No_more_discovered_addresses_are_dialled_than_there_can_be_connections()
    {
        var effects = Ask([new Signal.Started(), .. Discovered(1, 10_000)]);
        Assert.Equal(
            ["seed:1", "peer:1", "peer:2", "peer:3"], effects.OfType<Effect.Dial>()
                .Select(dial => dial.Address));
        Assert.Equal(9_997, effects.OfType<Effect.RecordLimitReached>().Count());
    }

    [Fact]
    public void A_new_address_takes_the_place_of_the_one_that_fails_most_often()
    {
        Ask([new Signal.Started(), .. Discovered(1, 3), Failed("seed:1"), Failed("peer:1")]);
        Ask(new Signal.RedialDue("peer:1", 1), Failed("peer:1"), Failed("peer:2"));
        Assert.Equal("peer:4", Ask([.. Discovered(4, 1)]).OfType<Effect.Dial>().Single().Address);

        // A bootstrap address stays, and so does who failed less.
        Assert.Equal(
            ["seed:1", "peer:2"],
            Ask(
                new Signal.RedialDue("seed:1", 1), new Signal.RedialDue("peer:1", 2),
                new Signal.RedialDue("peer:2", 1))
                .OfType<Effect.Dial>().Select(dial => dial.Address));
    }

    /// <summary>It is dialled for ever; a log that said so for ever would hide all else.</summary>
    [Fact]
    public void Why_an_address_gives_no_peer_is_told_once()
    {
        var effects = Ask(
        [
            new Signal.Started(),
            .. new[] { "refused", "network", "refused" }.Index().SelectMany(failure => new Signal[]
            {
                new Signal.DialFailed("seed:1", GoodbyeCode.None, failure.Item),
                new Signal.RedialDue("seed:1", failure.Index + 1),
            }),
        ]);

        Assert.Equal(
            ["refused", "network"],
            effects.OfType<Effect.RaiseEvent>()
                .Select(effect => ((NodeEvent.DialFailed)effect.Event).Reason));
    }

    /// <summary>The longest wait is five seconds, of which the jitter takes up to half.</summary>
    [Theory]
    [InlineData(false, 2.5, 5)]
    [InlineData(true, 15, 30)]
    public void An_outdated_peer_is_dialled_less_often(bool isOutdated, double least, double most)
    {
        var code = isOutdated ? GoodbyeCode.WrongVersion : GoodbyeCode.None;
        Ask(new Signal.Started());

        var effects = Ask(
        [
            .. Enumerable.Range(1, 10).SelectMany(attempt => new Signal[]
            {
                new Signal.DialFailed("seed:1", code, "refused"),
                new Signal.RedialDue("seed:1", attempt),
            }),
        ]);

        Assert.InRange(effects.OfType<Effect.After>().Last().Delay.TotalSeconds, least, most);
    }

    /// <summary>Anybody can claim an address: only the link of its holder counts.</summary>
    [Theory]
    [InlineData(2, false)]
    [InlineData(3, true)]
    [InlineData(0, true)]
    public void An_address_is_not_dialled_while_its_holder_is_connected(byte holder, bool isDialled)
    {
        Ask(new Signal.PeerUp(new(1), new(Some.Author(2), 7, "peer:1", null)));
        var effects = Ask(
            new Signal.Discovered("peer:1", holder == 0 ? null : Some.Author(holder)));

        Assert.Equal(isDialled, effects.OfType<Effect.Dial>().Any());
    }

    [Fact]
    public void A_member_that_did_not_answer_and_then_dialled_in_is_not_dialled_again()
    {
        Ask([.. Discovered(1, 1), Failed("peer:1")]);
        var effects = Ask(
            new Signal.PeerUp(new(1), new(Some.Author(2), 7, "peer:1", null)),
            new Signal.Discovered("peer:1", Some.Author(2)), new Signal.RedialDue("peer:1", 1));

        Assert.Empty(effects.OfType<Effect.Dial>());
    }

    [Fact]
    public void A_connected_member_of_a_topic_is_dialled_once_its_link_has_ended()
    {
        var effects = Ask(
            new Signal.PeerUp(new(1), new(Some.Author(2), 7, "peer:1", null)),
            new Signal.MemberAddresses(default, [(Some.Author(2), "peer:1")]));
        Assert.Empty(effects.OfType<Effect.Dial>());

        effects = Ask(new Signal.PeerDown(new(1), "gone"), new Signal.RedialDue("peer:1", 1));
        Assert.Equal("peer:1", effects.OfType<Effect.Dial>().Single().Address);
    }

    [Fact]
    public void A_peer_that_restarted_and_dialled_in_is_shown_as_it_is_now()
    {
        var old = new Peer(Some.Author(2), 7, "seed:1", "seed:1") { Region = "east" };
        var upgraded = new Peer(old.Did, 8, "seed:1", null) { Region = "west" };
        Ask(new Signal.Started(), new Signal.PeerUp(new(1), old));

        var effects = Ask(new Signal.PeerDown(new(1), "gone"), new Signal.PeerUp(new(2), upgraded));

        var shown = effects.OfType<Effect.Show>().Select(show => show.View)
            .OfType<StatusView.Peers>().Last().All.Single();
        Assert.Equal(("connected", "west"), (shown.State, shown.Region));
    }

    [Fact]
    public void Every_peer_that_has_answered_at_a_shared_address_is_shown_as_connected()
    {
        Peer[] replicas =
        [
            new(Some.Author(2), 7, "peer:2", "seed:1"), new(Some.Author(3), 8, "peer:3", "seed:1"),
        ];

        var effects = Ask(
            new Signal.Started(), new Signal.PeerUp(new(1), replicas[0]),
            new Signal.PeerUp(new(2), replicas[1]));

        var shown = effects.OfType<Effect.Show>().Select(show => show.View)
            .OfType<StatusView.Peers>().Last().All;
        Assert.Equal(
            [($"{replicas[1].Did}", "seed:1"), ($"{replicas[0].Did}", "peer:2")],
            shown.Where(peer => peer.IsConnected).Select(peer => (peer.Did!, peer.Address)));
    }

    private static IEnumerable<Signal> Discovered(int first, int count) =>
        Enumerable.Range(first, count).Select(i => new Signal.Discovered($"peer:{i}"));

    private static Signal.DialFailed Failed(string address) =>
        new(address, GoodbyeCode.None, "nobody is there");

    private List<Effect> Ask(params Signal[] signals)
    {
        var outbox = new Outbox();
        var effects = new List<Effect>();
        foreach (var signal in signals)
        {
            _book.Handle(signal, new(TimeSpan.Zero, 1), outbox);
            effects.AddRange(outbox.Drain());
        }

        return effects;
    }
}
