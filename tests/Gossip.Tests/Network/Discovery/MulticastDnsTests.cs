using System.Collections.Immutable;
using System.Net;
using Gossip.Actors.Discovery;
using Gossip.Actors.Network.Discovery;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Peers;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Discovery;

/// <summary>What nodes say about themselves on the LAN, and what they make of any packet.</summary>
[Row("C3")]
[Slow]
public sealed class MulticastDnsTests
{
    private static readonly LocalNode Node = new(Some.Author(1), 7, "shop", "10.0.0.7:7700");
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(3);
    private static readonly string Name = LanService.NameOf(Node);

    private static readonly ImmutableArray<DnsRecord> Records =
        LanService.RecordsOf(Node, IPAddress.Parse("10.0.0.7"), "5f1c");

    private readonly LanResponder _responder = new(Records);

    [Fact]
    public void An_announcement_is_read_as_it_was_meant() => Assert.Equal(
        new AnnouncedNode(Name, "shop", "10.0.0.7:7700", Lifetime) { Key = Node.Did, Tag = "5f1c" },
        Assert.Single(LanService.NodesIn(Sent(_responder.Announce(At(0))))));

    [Fact]
    public void The_known_answers_of_a_query_announce_nobody() =>
        Assert.Empty(LanService.NodesIn(Sent(LanService.Query with { Records = Records })));

    [Theory]
    [InlineData("_gossip._tcp.local", "Pointer", "Pointer Server Text Address")]
    [InlineData("_GOSSIP._tcp.local", "Any", "Pointer Server Text Address")]
    [InlineData("NAME._gossip._tcp.local", "Server", "Server Text Address")]
    [InlineData("NAME._gossip._tcp.local", "Text", "Text Address")]
    [InlineData("NAME.local", "Address", "Address")]
    [InlineData("_services._dns-sd._udp.local", "Pointer", "Pointer")]
    [InlineData("_other._tcp.local", "Pointer", "")]
    public void A_node_answers_for_its_own_records(string name, string type, string expected)
    {
        var question = new DnsQuestion(
            name.Replace("NAME", Name, StringComparison.Ordinal), Enum.Parse<DnsType>(type));
        var answer = _responder.Answer(Sent(new(false, [question], [])), At(0));
        Assert.Equal(expected, string.Join(' ', answer?.Records.Select(r => r.Type) ?? []));
    }

    [Fact]
    public void A_record_is_multicast_at_most_once_a_second_on_each_link()
    {
        Assert.NotNull(_responder.Answer(LanService.Query, At(5)));
        Assert.Null(_responder.Answer(LanService.Query, At(5.9)));
        Assert.NotNull(new LanResponder(Records).Answer(LanService.Query, At(5.9)));
        Assert.NotNull(_responder.Answer(LanService.Query, At(6)));
    }

    [Theory]
    [InlineData(90, false)]
    [InlineData(89, true)]
    public void A_known_answer_is_repeated_after_half_its_lifetime(int secondsLeft, bool repeats)
    {
        var known = Records[0] with { Lifetime = At(secondsLeft) };
        var answer = _responder.Answer(Sent(LanService.Query with { Records = [known] }), At(0));
        Assert.Equal(repeats, answer is not null);
    }

    [Fact]
    public void A_one_shot_query_gets_its_id_and_question_back_with_short_lifetimes()
    {
        var answer = Sent(_responder.AnswerOneShot(LanService.Query with { Id = 77 }));
        Assert.Equal(77, answer.Id);
        Assert.Equal(LanService.Query.Questions[0], Assert.Single(answer.Questions));
        Assert.Equal(At(10), Assert.Single(answer.Records.Select(r => r.Lifetime).Distinct()));
    }

    [Fact]
    public void A_node_announces_itself_twice_and_asks_at_intervals_that_double_up_to_an_hour()
    {
        var schedule = new LanSchedule();
        var turns = Enumerable.Range(0, 12_000).Select(s => (At: s, Due: schedule.Take(At(s))))
            .ToList();
        Assert.Equal([0, 1], turns.Where(turn => turn.Due.Announces).Select(turn => turn.At));
        Assert.Equal(
            [0, 1, 3, 7, 15, 31, 63, 127, 255, 511, 1023, 2047, 4095, 7695, 11295],
            turns.Where(turn => turn.Due.Asks).Select(turn => turn.At));
    }

    [Fact]
    public void A_found_node_is_asked_for_again_before_it_is_forgotten()
    {
        var addresses = new Addresses();
        var found = new FoundNodes(addresses);
        found.Hear(new("a", "shop", "a:1", At(100)), At(0));
        Assert.Equal([80, 85, 90, 95], Enumerable.Range(0, 100).Where(s => found.Review(At(s))));
        Assert.Equal("a:1", Assert.Single(addresses));
        found.Review(At(100));
        Assert.Empty(addresses);
    }

    [Fact]
    public void A_node_that_fell_silent_is_asked_for_every_minute_until_it_returns()
    {
        var addresses = new Addresses();
        var found = new FoundNodes(addresses);
        var node = new AnnouncedNode("a", "shop", "a:1", At(100));
        found.Hear(node, At(0));
        Assert.Equal(
            [100, 160, 220, 280], Enumerable.Range(100, 200).Where(s => found.Review(At(s))));

        found.Hear(node, At(300));
        Assert.Equal("a:1", Assert.Single(addresses));
        found.Hear(node with { Lifetime = TimeSpan.Zero }, At(301));
        Assert.DoesNotContain(Enumerable.Range(302, 200), s => found.Review(At(s)));
    }

    [Fact]
    public void The_search_for_a_silent_node_ends_after_a_day()
    {
        var found = new FoundNodes(new Addresses());
        found.Hear(new("a", "shop", "a:1", At(100)), At(0));
        found.Review(At(100));
        Assert.True(found.Review(TimeSpan.FromHours(24)));
        Assert.False(found.Review(TimeSpan.FromHours(25)));
    }

    [Fact]
    public void A_goodbye_removes_only_the_process_that_says_it()
    {
        var addresses = new Addresses();
        var found = new FoundNodes(addresses);
        var goodbye = Assert.Single(LanService.NodesIn(Sent(_responder.Goodbye())));
        found.Hear(goodbye with { Name = "successor", Lifetime = Lifetime }, At(0));
        found.Hear(goodbye, At(1));
        Assert.Single(addresses);
        found.Hear(goodbye with { Name = "successor" }, At(2));
        Assert.Empty(addresses);
    }

    [Theory]
    [InlineData(24, "10.0.0.200", true)]
    [InlineData(24, "10.0.1.7", false)]
    [InlineData(32, "10.0.0.6", false)]
    [InlineData(0, "192.0.2.1", true)]
    public void A_link_contains_the_addresses_of_its_subnet(int prefix, string other, bool isIn) =>
        Assert.Equal(
            isIn,
            new LanLink(1, IPAddress.Parse("10.0.0.7"), prefix).Contains(IPAddress.Parse(other)));

    [Fact]
    public void A_name_whose_end_points_to_itself_is_refused()
    {
        byte[] packet = [0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0xc0, 12, 0, 12, 0, 1];
        Assert.Null(DnsPacket.Read(packet));
    }

    /// <summary>Anyone on the LAN may send anything. It is read or ignored, and never throws.
    /// </summary>
    [Fact]
    public void No_packet_does_harm()
    {
        var random = new Random(1);
        byte[][] valid = [_responder.Announce(At(0))!.Write(), LanService.Query.Write()];
        for (var i = 0; i < 50_000; i++)
        {
            byte[] bytes = [.. valid[i % 2]];
            for (var changes = random.Next(1, 6); changes > 0; changes--)
            {
                bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            }

            var length = i % 4 < 2 ? bytes.Length : random.Next(bytes.Length + 1);
            if (DnsPacket.Read(bytes.AsSpan(0, length)) is { } packet)
            {
                Assert.All(
                    LanService.NodesIn(packet), n => Assert.True(PeerRecord.IsAddress(n.Address)));
                _responder.AnswerOneShot(packet)?.Write();
            }
        }
    }

    private static TimeSpan At(double seconds) => TimeSpan.FromSeconds(seconds);

    private static DnsPacket Sent(DnsPacket? packet) => DnsPacket.Read(packet!.Write())!;

    private sealed class Addresses : HashSet<string>, IPeerAddresses
    {
        public void Discover(string address) => Add(address);

        public void Vanish(string address) => Remove(address);
    }
}
