using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Protocol.Fitness;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Protocol.Wire;

namespace Gossip.Tests.Protocol;

/// <summary>What a session tells its peer of the facts in its signals.</summary>
[Row("G9")]
public sealed class SessionFactsTests
{
    private static readonly Link Link = new(1);
    private static readonly Did Their = Some.Author(2);
    private static readonly TopicName Name = new("news");
    private static readonly Signal.TopicCarried News = new(TopicId.OfPublic(Name), Name);
    private static readonly LatestTerms Terms = new(null, 1024, null);

    private readonly TopicTokens _names = new(new(2), new(1));
    private readonly PeerSession _session = new(
        Link, Their, null, new(1), new(Some.Author(1), 1, "test", "") { Application = 7 }, new(),
        isMember: true);

    public SessionFactsTests() => Send(new Signal.Started());

    [Fact]
    public void A_pong_has_the_stage_at_which_its_ping_arrived()
    {
        var ping = Frame(new GossipMessage.Ping(1)) with { OwnStage = CatchUpStage.Receiving };

        var pong = Assert.Single(Send(Hello(), ping).OfType<GossipMessage.Pong>());

        Assert.Equal(CatchUpStage.Receiving, pong.Stage);
    }

    [Fact]
    public void The_peer_is_told_once_that_its_key_is_shared()
    {
        var due = new Signal.LivenessDue(Link) { PeerKeyUse = KeyUse.Shared };

        var pings = Send(Hello(), due, due).OfType<GossipMessage.Ping>();

        Assert.Single(pings, ping => ping.KeyUse == KeyUse.Shared);
    }

    [Fact]
    public void A_topic_is_offered_with_the_terms_that_it_has_by_then()
    {
        var ended = new Signal.LatestChanged(News.Topic);

        var sent = Send(News with { Latest = Terms }, ended, Hello(), ended with { Terms = Terms });

        Assert.Equal(
            [null, Terms], sent.OfType<GossipMessage.Subscribe>().Select(s => s.Offer!.Latest));
    }

    [Fact]
    public void A_closed_session_offers_no_terms()
    {
        Send(News, Hello(), new Signal.Stopping(), News with { Readers = ReadAccess.Nobody });

        Assert.Empty(Send(new Signal.LatestChanged(News.Topic, Terms)));
    }

    [Theory]
    [InlineData(null, 0)]
    [InlineData(TopicScope.Global, 1)]
    public void The_requests_of_an_unjoined_topic_need_its_scope(TopicScope? scope, int named)
    {
        var requests = CompanionTopics.RequestsOf(News.Topic);
        var carried = new Signal.TopicCarried(requests.Id, requests.Name) { SourceScope = scope };

        Assert.Equal(named, Send(carried, Hello()).OfType<GossipMessage.Subscribe>().Count());
    }

    private Signal.Frame Hello() => Frame(new GossipMessage.Hello(
        ProtocolLimits.ProtocolVersion, "test", Their, 2, new(2), "", 1 << 20)
    {
        Application = 7,
    });

    private Signal.Frame Frame(GossipMessage message) =>
        new(Link, MessageCodec.Encode(message, _names));

    /// <summary>Returns the messages that the session sends in answer to the signals.</summary>
    private GossipMessage[] Send(params Signal[] signals)
    {
        var outbox = new Outbox();
        var now = new ClockReading(TimeSpan.FromSeconds(1), 1);
        Array.ForEach(signals, signal => _session.Handle(signal, now, outbox));
        return
        [
            .. from sent in outbox.Drain().OfType<Effect.Transmit>()
               let decoded = MessageCodec.Decode(sent.Frame.Join(), _names, new GossipOptions())
               select Assert.IsType<DecodeResult.Read>(decoded).Message,
        ];
    }
}
