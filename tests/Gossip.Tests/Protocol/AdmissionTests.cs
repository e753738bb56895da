using Gossip.Actors;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Peers;

namespace Gossip.Tests.Protocol;

/// <summary>What a peer may do, by the node's settings and by what the peer has shown.</summary>
[Row("G53")]
public sealed class AdmissionTests
{
    private const string Secret = "c2VydmljZXMgc2hhcmUgdGhpcyBzZWNyZXQ=";

    private static readonly Did Listed = Some.Author(1);

    [Theory]
    [InlineData("", "own-user", "Member")]
    [InlineData("", "own-user wrong", "Member")]
    [InlineData("", "other-user", "Refused OtherUser")]
    [InlineData("", "other-user invited", "Guest Guest")]
    [InlineData("", "", "Refused")]
    [InlineData("", "wrong", "Refused NoOwnSecret")]
    [InlineData("dials", "own-user", "Member")]
    [InlineData("dials", "other-user", "Refused OtherUser")]
    [InlineData("secret", "valid", "Member")]
    [InlineData("secret", "other-user valid", "Member")]
    [InlineData("secret", "", "Refused PeerHasNoSecret")]
    [InlineData("secret", "own-user", "Refused PeerHasNoSecret")]
    [InlineData("secret", "wrong", "Refused DifferentSecret")]
    [InlineData("secret", "invited", "Guest Guest")]
    [InlineData("secret", "invited wrong", "Guest Guest")]
    [InlineData("secret", "valid other-network", "Stranger WrongNetwork")]
    [InlineData("secret", "wrong other-network", "Refused DifferentSecret")]
    [InlineData("list", "listed", "Member")]
    [InlineData("list", "own-user", "Refused")]
    [InlineData("list", "self", "Stranger")]
    [InlineData("list secret", "listed wrong", "Member")]
    [InlineData("websocket", "own-user", "Refused")]
    [InlineData("open", "own-user", "Member")]
    [InlineData("open", "other-user", "Stranger OtherUser")]
    [InlineData("open", "", "Stranger")]
    [InlineData("open", "wrong", "Stranger NoOwnSecret")]
    [InlineData("open", "wrong fleet", "Stranger")]
    [InlineData("open exposed", "own-user", "Stranger")]
    [InlineData("open forwarded", "own-user", "Stranger")]
    [InlineData("secret", "refuses invited", "Refused NotInvitedByPeer")]
    [InlineData("open dials", "own-user", "Stranger")]
    [InlineData("open secret", "valid", "Member")]
    [InlineData("open secret", "wrong", "Stranger DifferentSecret")]
    [InlineData("hub", "invited", "Guest")]
    [InlineData("hub", "own-user", "Refused NotInvited")]
    [InlineData("hub secret", "invited wrong", "Guest")]
    [InlineData("hub secret", "invited valid", "Member")]
    [InlineData("site secret", "invited listed valid", "Refused HubSecret")]
    [InlineData("site secret", "hub valid", "Refused HubSecret")]
    [InlineData("site secret", "hub invited listed wrong", "Guest")]
    [InlineData("site secret", "fleet valid", "Member")]
    [InlineData("offers secret", "invited listed valid", "Member")]
    [InlineData("hub secret", "hub valid", "Member")]
    [InlineData("hub secret", "hub invited wrong", "Guest DifferentSecret")]
    [InlineData("secret", "seat", "Member")]
    [InlineData("secret", "other-database valid", "Member")]
    [InlineData("open list", "other-database listed", "Refused NoOwnSecret")]
    [InlineData("open secret", "other-database", "Refused PeerHasNoSecret")]
    [InlineData("", "refuses own-user", "Refused SecretRequired")]
    [InlineData("", "refuses fleet", "Refused NotInvitedByPeer")]
    [InlineData("secret", "refuses wrong", "Refused NotAccepted")]
    [InlineData("secret", "refuses wrong other-database", "Refused DifferentSecret")]
    [InlineData("hub secret", "refuses", "Refused NotInvitedByPeer")]
    public void The_settings_and_the_credentials_decide(string node, string peer, string expected)
    {
        var options = Split(node).Aggregate(new GossipOptions(), With);
        var credentials = Split(peer).Aggregate(new PeerCredentials(Some.Author(2)), With);

        var (standing, problem) = Admission.Decide(Membership.Of(options).Rules, credentials);

        Assert.Equal(expected, $"{standing} {problem}".TrimEnd());
    }

    [Theory]
    [InlineData("valid seat copy", "None")]
    [InlineData("self", "None PeerHasNoSecret")]
    [InlineData("wrong", "NotMember DifferentSecret")]
    [InlineData("refuses", "ByPeer NotAccepted")]
    [InlineData("valid listed invited lost-seat", "SeatNotHeld")]
    [InlineData("valid self lost-seat", "SeatNotHeld")]
    [InlineData("valid lost-seat copy", "SeatNotHeld DatabaseCopy")]
    [InlineData("valid lost-seat copy incoming", "SeatNotHeld")]
    [InlineData("valid unchecked-seat copy", "SeatUnchecked")]
    [InlineData("refuses-seat", "OwnSeatNotHeld")]
    [InlineData("refuses-seat copy", "OwnSeatNotHeld DatabaseCopy")]
    [InlineData("cannot-check copy", "OwnSeatUnchecked")]
    public void Every_refusal_has_a_cause(string peer, string expected)
    {
        var rules = Membership.Of(Split("secret list").Aggregate(new GossipOptions(), With)).Rules;
        var credentials = Split(peer).Aggregate(new PeerCredentials(Some.Author(2)), With);

        var admission = Admission.Decide(rules, credentials);

        Assert.Equal(expected, $"{admission.Cause} {admission.Problem}".TrimEnd());
        Assert.Equal(
            admission.Cause != RefusalCause.None, admission.Standing == PeerStanding.Refused);
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("dials", null)]
    [InlineData("alone", null)]
    [InlineData("alone websocket", null)]
    [InlineData("exposed", "can be reached at 0.0.0.0:7700")]
    [InlineData("forwarded", "can be reached at proxy.example:443")]
    [InlineData("dials-far", "dials seed.example:7700")]
    [InlineData("alone dials-far", "dials seed.example:7700")]
    [InlineData("multicast", "looks for peers on the LAN")]
    [InlineData("source", "has a peer source")]
    [InlineData("websocket", "uses WebSockets")]
    [InlineData("dials websocket", "uses WebSockets")]
    public void Beyond_loopback_a_node_needs_members_or_must_say_that_it_has_none(
        string node, string? reason)
    {
        var options = Split(node).Aggregate(new GossipOptions(), With);
        var hasSource = node == "source";

        var refusals = options.Refusals(hasSource);

        Assert.Equal(reason is null ? 0 : 1, refusals.Count);
        Assert.All(refusals, refusal => Assert.StartsWith(
            $"members-only: this node {reason}", refusal, StringComparison.Ordinal));
        Assert.All(
            Split("secret list database guests hub open"),
            remedy => Assert.Empty(With(options, remedy).Refusals(hasSource)));
    }

    private static string[] Split(string words) =>
        words.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static GossipOptions With(GossipOptions options, string word) => word switch
    {
        "secret" => options with { MemberSecret = Secret },
        "list" => options with { Members = [Listed] },
        "database" => options with { SharedDatabase = "Host=db" },
        "guests" => options with { AdmitInvited = true },
        "hub" => options with { Preset = GossipPreset.Hub },
        "site" => options with { Preset = GossipPreset.Site, JoinOffersFrom = [Listed] },
        "offers" => options with { JoinOffersFrom = [Listed] },
        "open" => options with { MembersOnly = false },
        "exposed" => options with { Listen = "0.0.0.0:7700" },
        "forwarded" => options with { Advertise = "proxy.example:443" },
        "alone" => options with { Listen = null },
        "dials" => options with { Listen = null, Bootstrap = ["localhost:7700"] },
        "dials-far" => options with { Bootstrap = ["[::1]:7700", "seed.example:7700"] },
        "multicast" => options with { Discovery = new() { Multicast = MulticastMode.On } },
        "websocket" => options with { Transport = TransportKind.WebSocket },
        "source" => options,
        _ => throw new ArgumentException(word, nameof(word)),
    };

    private static PeerCredentials With(PeerCredentials peer, string word) => word switch
    {
        "own-user" => peer with { Origin = PeerOrigin.OwnUser },
        "other-user" => peer with { Origin = PeerOrigin.OtherUser },
        "valid" => peer with { Secret = SecretProof.Valid },
        "wrong" => peer with { Secret = SecretProof.Wrong },
        "listed" => peer with { Key = Listed },
        "invited" => peer with { IsInvited = true },
        "seat" => peer with { Seat = SeatCheck.Held },
        "lost-seat" => peer with { Seat = SeatCheck.NotHeld },
        "unchecked-seat" => peer with { Seat = SeatCheck.Unchecked },
        "refuses-seat" => peer with { HasRefused = true, OwnSeat = SeatCheck.NotHeld },
        "cannot-check" => peer with { HasRefused = true, OwnSeat = SeatCheck.Unchecked },
        "copy" => peer with { MayUseCopy = true },
        "incoming" => peer with { IsIncoming = true },
        "self" => peer with { IsSelf = true },
        "fleet" => peer with { ExpectsGuests = true },
        "hub" => peer with { ExpectsGuests = true, IsHub = true },
        "refuses" => peer with { HasRefused = true },
        "other-database" => peer with { UsesOtherDatabase = true },
        "other-network" => peer with { IsOfOtherNetwork = true },
        _ => throw new ArgumentException(word, nameof(word)),
    };
}
