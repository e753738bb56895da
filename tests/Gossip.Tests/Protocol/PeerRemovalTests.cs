using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Peers;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Protocol.Wire;

namespace Gossip.Tests.Protocol;

/// <summary>Which absent peers a node stops waiting for, and whom it tells.</summary>
[Row("G9")]
[Row("G26")]
public sealed class PeerRemovalTests
{
    private static readonly LocalNode Self = new(Some.Author(1), 1, "test", "a:1");
    private static readonly Peer B = Member(2, "b:1");
    private static readonly Peer C = Member(3, "c:1");

    private readonly PeerBook _book = new(Self, new(), new Random(1), []);
    private TimeSpan _now;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_removal_forgets_the_peer_and_is_told_to_members_only(bool byDid)
    {
        var outsider = Member(4, "d:1") with { IsMember = false };
        Ask(new Signal.Discovered("c:1"));
        Ask(Up(2, B), Up(3, C with { DialedAddress = "c:1" }), Up(4, outsider), Down(3));

        var effects = Ask(new Signal.RemovalAsked(byDid ? $"{C.Did}" : "c:1"));

        Assert.Equal([C.Did], Forgotten(effects));
        Assert.Equal(new Link(2), Assert.Single(Told<Signal.Send>(effects)).Link);
        Assert.Equal(["b:1", "d:1"], Shown(effects).All.Select(peer => peer.Address));
        Assert.Empty(Shown(effects).Absent);
    }

    [Fact]
    public void A_removal_is_passed_on_once_and_told_to_a_member_that_connects_later()
    {
        Ask(Up(2, B), Up(3, C), Up(4, Member(4, "d:1")), Down(3));

        Assert.Equal(new Link(4), Assert.Single(Told<Signal.Send>(Ask(Removal(0)))).Link);
        Assert.Empty(Told<Signal.Send>(Ask(Removal(0))));

        _now += TimeSpan.FromMinutes(5);
        var sent = Assert.Single(Told<Signal.Send>(Ask(Up(5, Member(5, "e:1")))));
        var removal = Assert.Single(Assert.IsType<GossipMessage.PeerRemovals>(sent.Message).All);
        Assert.Equal(("c:1", 5), (removal.Peer, (int)removal.Age.TotalMinutes));
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(60, false)]
    public void A_connected_peer_is_removed_only_if_its_loss_is_noticed_soon(int after, bool isGone)
    {
        Assert.Empty(Forgotten(Ask(Up(2, B), Up(3, C), Removal(0))));

        _now += TimeSpan.FromSeconds(after);

        Assert.Equal(isGone, Forgotten(Ask(Down(3))).Contains(C.Did));
    }

    [Fact]
    public void A_removal_does_not_apply_to_a_peer_that_has_returned_since()
    {
        _now = TimeSpan.FromHours(1);
        Assert.Empty(Forgotten(Ask(Up(2, B), Up(3, C), Down(3), Removal(60))));
        Assert.Single(Forgotten(Ask(Removal(0))));

        Assert.Empty(Forgotten(Ask(Up(6, C), Down(6))));
        Assert.Empty(Told<Signal.Send>(Ask(Up(5, Member(5, "e:1")))));
    }

    [Theory]
    [InlineData(true, true, null, true)]
    [InlineData(true, false, "c:1", false)]
    [InlineData(false, false, "c:1", true)]
    [InlineData(false, false, null, false)]
    public void A_new_node_replaces_the_old_one_if_its_address_can_be_believed(
        bool wasMember, bool isMember, string? dialed, bool replaces)
    {
        var next = Member(9, "c:1") with { IsMember = isMember, DialedAddress = dialed };
        var old = C with { IsMember = wasMember };

        Assert.Equal(replaces, Forgotten(Ask(Up(3, old), Down(3), Up(9, next))).Contains(C.Did));
    }

    [Fact]
    public void A_peer_without_a_lasting_disk_is_forgotten_after_a_long_absence()
    {
        var (time, later) = (new GossipTimeoutOptions().ForgetEphemeral, Member(4, "d:1"));
        Ask(new Signal.Discovered("c:1"));
        Ask(Up(2, B), Up(3, C with { HasNoDisk = true, DialedAddress = "c:1" }), Down(2), Down(3));
        _now += time / 2;
        Ask(Up(4, later with { HasNoDisk = true }), Down(4));
        _now += time / 2;

        var effects = Ask(new Signal.AbsenceCheckDue());

        Assert.Equal([C.Did], Forgotten(effects));
        Assert.Equal("c:1", Assert.Single(Shown(effects).All).Address);
        _now += time;
        Assert.Equal([later.Did], Forgotten(Ask(new Signal.AbsenceCheckDue())));
    }

    [Fact]
    public void An_instance_of_another_service_is_forgotten_soon_while_its_service_is_connected()
    {
        var (times, billing) = (new GossipTimeoutOptions(), new ServiceId("database", "billing"));
        var mail = Member(4, "d:1") with { Service = billing with { Application = "mail" } };
        Ask(Up(2, B with { Service = billing }), Up(3, C with { Service = billing }), Up(4, mail));
        Ask(Down(3), Down(4));

        _now += times.PartitionThreshold / 2;
        Assert.Equal([C.Did], Forgotten(Ask(new Signal.AbsenceCheckDue())));
        _now += times.ForgetEphemeral;
        Assert.Equal([mail.Did], Forgotten(Ask(new Signal.AbsenceCheckDue())));
    }

    [Fact]
    public void A_peer_without_a_lasting_disk_that_has_returned_is_not_forgotten()
    {
        var peer = C with { HasNoDisk = true };
        Ask(Up(3, peer), Down(3), Up(4, peer));
        _now += TimeSpan.FromHours(1);

        Assert.Empty(Forgotten(Ask(new Signal.AbsenceCheckDue())));
    }

    [Fact]
    public void A_replacement_may_connect_before_the_old_node_is_missed()
    {
        Assert.Empty(Forgotten(Ask(Up(3, C), Up(9, Member(9, "c:1")))));
        Assert.Equal([C.Did], Forgotten(Ask(Down(3))));
    }

    [Fact]
    public void Members_on_other_machines_do_not_replace_each_other_on_loopback() =>
        Assert.Empty(Forgotten(Ask(
            Up(3, Member(3, "127.0.0.1:7700")), Down(3), Up(9, Member(9, "127.0.0.1:7700")))));

    [Fact]
    public void A_removal_that_overtakes_the_end_of_the_link_leaves_no_partition()
    {
        var (detector, outbox) = (new PartitionDetector(TimeSpan.FromSeconds(1)), new Outbox());

        detector.Forget(C.Did, hasLink: true, outbox);
        detector.Lose(C.Did, default, outbox);

        Assert.Empty(outbox.Drain());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_session_takes_removals_only_from_a_member(bool isMember)
    {
        var link = new Link(2);
        var session = new PeerSession(link, B.Did, null, new(1), Self, new(), null, isMember);
        var hello = Handshake.Own(new(B.Did, 2, "test", "b:1"), new(2), new());
        var outbox = new Outbox();
        foreach (var message in (GossipMessage[])[hello, Removal(0).Message])
        {
            session.Handle(
                new Signal.Frame(link, MessageCodec.Encode(message, null)), default, outbox);
        }

        var effects = outbox.Drain();
        Assert.Equal(isMember, Told<Signal.Received>(effects).Any());
        Assert.Equal(!isMember, effects.OfType<Effect.Refuse>().Any());
    }

    [Theory]
    [InlineData("node-1 <b>ü", true)]
    [InlineData("two\nlines", false)]
    [InlineData("\u001b[2J", false)]
    [InlineData("\u202egnp", false)]
    [InlineData("0123456789012345678901234567890123456789012345678901234567890123x", false)]
    public void An_invalid_name_is_refused_in_settings_and_ignored_in_a_hello(
        string name, bool isValid)
    {
        var options = new GossipOptions { NodeName = name };
        var frame = MessageCodec.Encode(Handshake.Own(Self, new(1), options), null);

        var read = Assert.IsType<DecodeResult.Read>(MessageCodec.Decode(frame, null, options));

        Assert.Equal(isValid ? name : null, Assert.IsType<GossipMessage.Hello>(read.Message).Name);
        Assert.Equal(isValid, options.Refusals().Count == 0);
    }

    private static Peer Member(int number, string address) =>
        new(Some.Author(number), 1, address, null) { IsMember = true };

    private static Signal.PeerUp Up(int link, Peer peer) => new(new(link), peer);

    private static Signal.PeerDown Down(int link) => new(new(link), "lost");

    private static Signal.Received Removal(int secondsAgo) => new(
        new(2), B.Did,
        new GossipMessage.PeerRemovals([new(7, "c:1", TimeSpan.FromSeconds(secondsAgo))]), 1);

    private static IEnumerable<T> Told<T>(Effect[] effects) =>
        effects.OfType<Effect.Tell>().Select(tell => tell.Signal).OfType<T>();

    private static Did[] Forgotten(Effect[] effects) =>
        [.. Told<Signal.PeerForgotten>(effects).Select(forgotten => forgotten.Peer)];

    private static StatusView.Peers Shown(Effect[] effects) =>
        effects.OfType<Effect.Show>().Select(show => show.View).OfType<StatusView.Peers>().Last();

    private Effect[] Ask(params Signal[] signals)
    {
        var outbox = new Outbox();
        foreach (var signal in signals)
        {
            _now += TimeSpan.FromMilliseconds(1);
            _book.Handle(signal, new(_now, 1), outbox);
        }

        return outbox.Drain();
    }
}
