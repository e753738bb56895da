using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Peers;
using Gossip.Actors.Protocol.Wire;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>Of whom does a node hear, what does it believe, and what does it cost?</summary>
[Row("C4")]
public sealed class PeerExchangeTests
{
    private static readonly GossipMessage.PeersRequest Newest = new(0, IsOlder: true);

    [Fact]
    public void More_peers_than_one_answer_holds_are_all_learned()
    {
        var (asking, knowing) = (new ExchangeRig(1, []), new ExchangeRig(2, Records(10, 350)));

        var answers = asking.Meet(knowing);

        Assert.Equal(352, asking.Known.Length);
        Assert.Equal(351, asking.Dialable.Length);
        Assert.All(answers, answer => Assert.InRange(answer.Peers.Length, 0, 100));
    }

    [Fact]
    public void A_removed_peer_leaves_the_saved_addresses_at_once()
    {
        var saved = Records(10, 2);
        var node = new ExchangeRig(1, saved);

        node.Tell(new Signal.PeerForgotten(saved[0].Did));

        var peers = Assert.Single(node.Effects.OfType<Effect.SavePeers>()).Peers;
        Assert.Equal([saved[1]], peers.Intersect(saved));
    }

    [Fact]
    public void After_that_only_news_is_told()
    {
        var (asking, knowing) = (new ExchangeRig(1, []), new ExchangeRig(2, Records(10, 350)));
        asking.Meet(knowing);
        asking.AskAgain(knowing);
        Assert.Empty(asking.AskAgain(knowing).SelectMany(answer => answer.Peers));

        knowing.Meet(new ExchangeRig(3, []));
        var news = asking.AskAgain(knowing).SelectMany(answer => answer.Peers);

        Assert.Equal("node-3:1", Assert.Single(news).Address);
        Assert.Equal(353, asking.Known.Length);
    }

    [Fact]
    public void A_peer_that_comes_back_tells_only_what_is_new()
    {
        var (asking, knowing) = (new ExchangeRig(1, []), new ExchangeRig(2, Records(10, 350)));
        asking.Meet(knowing);

        // What the one has just learned is new to the other, until it has seen that it is not.
        Enumerable.Range(0, 5).ToList().ForEach(_ => knowing.AskAgain(asking));
        asking.Part(knowing);
        knowing.Meet(new ExchangeRig(3, []));

        Assert.InRange(asking.Meet(knowing).Sum(answer => answer.Peers.Length), 1, 5);
        Assert.Equal(353, asking.Known.Length);
    }

    /// <summary>Else each new link of a large network would cost the whole list.</summary>
    [Fact]
    public void Who_knows_the_newest_goes_through_the_older_ones_slowly()
    {
        var records = Records(10, 350);
        var (asking, knowing) = (new ExchangeRig(1, records), new ExchangeRig(2, records));

        Assert.InRange(asking.Meet(knowing).Count, 2, 4);
        var later = Enumerable.Range(0, 5).Select(_ => asking.AskAgain(knowing)
            .Sum(answer => answer.Peers.Length)).ToArray();

        Assert.All(later, peers => Assert.InRange(peers, 0, 101));
        Assert.Equal(0, later[^1]);
    }

    public static IEnumerable<object[]> NotBelieved => new TheoryData<string, PeerRecord>
    {
        { "not signed", Records(9, 1)[0] with { Signature = new byte[64] } },
        { "of another network", ExchangeRig.Record(9, "node-9:1", network: "other") },
        { "on another machine's loopback", ExchangeRig.Record(9, "127.0.0.1:7700") },
        { "no address at all", ExchangeRig.Record(9, "0.0.0.0:7700") },
        { "not renewed for a month", ExchangeRig.Record(9, "node-9:1", 1_764_000_000_000) },
        { "this node's own", ExchangeRig.Record(1, "elsewhere:1") },
    };

    [Theory]
    [MemberData(nameof(NotBelieved))]
    internal void What_is_wrong_is_not_learned(string why, PeerRecord record)
    {
        var node = new ExchangeRig(1, [record]);
        Assert.True(node.Dialable.IsEmpty, why);
        Assert.Equal("node-1:1", Assert.Single(node.Known).Address);
    }

    [Fact]
    public void The_newest_address_of_a_node_counts_in_whatever_order_they_come()
    {
        var (old, moved) = (
            ExchangeRig.Record(9, "old:1"), ExchangeRig.Record(9, "new:1", 1_767_225_600_001));
        foreach (var order in new[] { new[] { old, moved }, [moved, old] })
        {
            Assert.Equal("new:1", Assert.Single(new ExchangeRig(1, order).Dialable).Address);
        }
    }

    /// <summary>Its node can sign one every moment: asking on would have no end.</summary>
    [Fact]
    public void A_renewed_address_is_taken_and_no_reason_to_ask_on()
    {
        var node = new ExchangeRig(1, Records(9, 100));
        var peer = new Peer(Some.Author(2), 1, "", null) { ExchangesPeers = true };
        var renewed = Enumerable.Range(9, 100)
            .Select(i => ExchangeRig.Record(i, $"new-{i}:1", 1_767_225_600_001));

        node.Tell(new Signal.PeerUp(new(2), peer));
        Assert.Empty(node.Tell(new Signal.Received(
            new(2), peer.Did, new GossipMessage.PeersResponse(500, 400, [.. renewed]), 1)));

        Assert.All(
            node.Dialable,
            record => Assert.StartsWith("new-", record.Address, StringComparison.Ordinal));
    }

    [Fact]
    public void One_peer_can_fill_only_its_part_and_all_together_no_more_than_there_is()
    {
        var node = new ExchangeRig(1, [], new() { PeersMax = 500, PeersPerSourceMax = 200 });
        for (var liar = 2; liar < 6; liar++)
        {
            node.Meet(new ExchangeRig(liar, Records(1000 * liar, 900)));
            Assert.InRange(node.Known.Length, 1, Math.Min(500, 1 + (liar - 1) * 200));
        }

        Assert.Equal(500, node.Known.Length);
        Assert.Equal(
            [LimitKind.KnownPeersPerSource, LimitKind.KnownPeers],
            node.Effects.OfType<Effect.RecordLimitReached>().Select(e => e.Limit).Distinct());
    }

    [Fact]
    public void An_unreachable_peer_is_told_to_nobody_and_dialled_again_later()
    {
        var node = new ExchangeRig(1, Records(9, 2));
        var gone = node.Dialable[0];
        node.Tell(new Signal.PeerUnreachable(gone));

        Assert.DoesNotContain(gone, node.Dialable);
        Assert.DoesNotContain(gone, node.Ask(Newest).Peers);

        node.Now = new(TimeSpan.FromSeconds(31), node.Now.UnixMilliseconds + 31_000);
        node.Tell(new Signal.PeerExchangeDue());
        Assert.Contains(gone, node.Dialable);
        Assert.DoesNotContain(gone, node.Ask(Newest).Peers);

        // It is back: those who asked before hear of it again.
        var before = node.Ask(Newest).From - 1;
        node.Tell(new Signal.PeerUp(new(7), new(gone.Did, 1, gone.Address, null)));
        Assert.Equal(gone, Assert.Single(node.Ask(new(before, IsOlder: false)).Peers));
    }

    /// <summary>Its clock was ahead: what others have would otherwise count for years.</summary>
    [Fact]
    public void A_node_signs_a_newer_address_than_that_of_its_last_run()
    {
        var last = ExchangeRig.Record(1, "before:1", 1_900_000_000_000);
        var own = Assert.Single(new ExchangeRig(1, [last]).Known);
        Assert.Equal(("node-1:1", last.Time + 1), (own.Address, own.Time));
        Assert.True(own.IsSigned(new SimulatedKeys(1)));
    }

    [Fact]
    public void A_node_does_not_learn_of_its_predecessor_at_its_own_address()
    {
        var node = new ExchangeRig(1, [ExchangeRig.Record(9, "node-1:1")]);

        Assert.Equal(new SimulatedKeys(1).Self, Assert.Single(node.Known).Did);
    }

    [Fact]
    public void An_answer_to_nothing_is_not_looked_at()
    {
        var node = new ExchangeRig(1, []);
        node.Tell(new Signal.Received(
            new(1), Some.Author(2), new GossipMessage.PeersResponse(5, 0, [.. Records(9, 1)]), 1));
        Assert.Empty(node.Dialable);
    }

    [Fact]
    public void A_known_peer_survives_a_file_and_a_damaged_line_does_not()
    {
        var record = Records(9, 1)[0];
        Assert.Equal(record, PeerRecord.OfLine(record.ToLine()));
        Assert.Null(PeerRecord.OfLine(record.ToLine()[..40]));
        Assert.Null(PeerRecord.OfLine("?"));
    }

    [Fact]
    public void An_answer_with_too_many_peers_is_refused()
    {
        var frame = MessageCodec.Encode(
            new GossipMessage.PeersResponse(1, 0, [.. Records(1, 101)]), null);
        Assert.Equal(
            RefusalCode.FrameMalformed,
            Assert.IsType<DecodeResult.Refused>(MessageCodec.Decode(
                frame, null, new Actors.GossipLimitOptions())).Refusal.Code);
    }

    private static PeerRecord[] Records(int first, int count) => ExchangeRig.Records(first, count);
}
