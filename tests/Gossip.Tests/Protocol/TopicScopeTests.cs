using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Protocol.Wire;

namespace Gossip.Tests.Protocol;

/// <summary>On which links is a topic shared, and what do other peers hear of it?</summary>
[Row("B13")]
public sealed class TopicScopeTests
{
    private static readonly Link Link = new(1);
    private static readonly Did Their = Some.Author(2);
    private static readonly TopicName Name = new("news");
    private static readonly TopicId Topic = TopicId.OfPublic(Name);
    private static readonly TopicTokens Names = new(new(2), new(1));
    private static readonly LogDigest Digest = new(
        Some.Log(3), new(1, 1, IntervalSet.Empty), 7, null, 7);

    /// <summary>Everything that a peer can say about a topic.</summary>
    private static readonly GossipMessage[] Sayings =
    [
        new GossipMessage.Subscribe(Names.TokenOf(Topic)),
        new GossipMessage.Heads(Topic, [Digest]),
        new GossipMessage.PullRequest(Topic, 1, []),
        new GossipMessage.PullResponse(Topic, 1, [], [], []),
        new GossipMessage.Announcement(Topic, [], []),
        new GossipMessage.Graft(Topic),
        new GossipMessage.AntiEntropy(
            1, true, RoundStep.Digests, default, [TopicDigest.OfRoot(Topic, new(1, 2, 3, 4))]),
        new GossipMessage.Unsubscribe(Names.TokenOf(Topic)),
    ];

    /// <summary>A basic peer names no region.</summary>
    [Theory]
    [InlineData(TopicScope.Global, "eu", "us", false, true)]
    [InlineData(TopicScope.Global, "eu", "", false, true)]
    [InlineData(TopicScope.Region, "eu", "eu", false, true)]
    [InlineData(TopicScope.Region, "eu", "eu", true, true)]
    [InlineData(TopicScope.Region, "eu", "us", true, false)]
    [InlineData(TopicScope.Region, "eu", "", false, false)]
    [InlineData(TopicScope.Region, "", "", true, false)]
    [InlineData(TopicScope.Cluster, "eu", "us", true, true)]
    [InlineData(TopicScope.Cluster, "eu", "eu", false, false)]
    public void A_topic_is_shared_where_its_scope_says(
        TopicScope scope, string own, string theirs, bool isMember, bool isShared)
    {
        var session = Session(own, isMember, new(Topic, Name) { Scope = scope });
        var effects = Ask(session, Hello(theirs), Frame(Sayings[0]));

        Assert.Equal(isShared, effects.OfType<Effect.Transmit>().Any());
        Assert.Equal(isShared, Told<Signal.Subscribed>(effects).Any());
    }

    [Fact]
    public void A_peer_outside_gets_the_same_answers_as_about_an_unknown_topic()
    {
        Assert.Equal(AnswersTo(null), AnswersTo(
            new(Topic, Name) { Scope = TopicScope.Region }));
        Assert.Equal(AnswersTo(null), AnswersTo(new(Topic, Name) { Readers = ReadAccess.Nobody }));
        Assert.NotEqual(AnswersTo(null), AnswersTo(new(Topic, Name)));

        static string[] AnswersTo(Signal.TopicCarried? carried) =>
        [
            .. Sayings.SelectMany(message => Ask(
                Session("eu", false, carried), Hello("us"), Frame(message)).Select(Text)),
        ];

        // Frames by their bytes: an array prints as its type.
        static string Text(Effect effect) => effect is Effect.Transmit sent
            ? Convert.ToHexString(sent.Frame.Join().Span)
            : $"{effect}";
    }

    [Fact]
    public void Once_a_topic_is_regional_nothing_of_it_leaves_the_region()
    {
        var session = Session("eu", false, new(Topic, Name));
        Ask(session, Hello("us"), Frame(Sayings[0]));
        Assert.NotEmpty(Ask(session, Sending(Sayings[1])).OfType<Effect.Transmit>());

        var effects = Ask(
            session, new Signal.TopicCarried(Topic, Name) { Scope = TopicScope.Region });
        Assert.False(Told<Signal.Subscribed>(effects).Single().IsSubscribed);
        Assert.Single(effects.OfType<Effect.Transmit>()); // It unsubscribes.
        foreach (var message in Sayings.Where(m => m is not (GossipMessage.Subscribe
            or GossipMessage.Unsubscribe or GossipMessage.AntiEntropy)))
        {
            Assert.Empty(Ask(session, Sending(message)).OfType<Effect.Transmit>());
        }

        // A round is about all topics: it goes on without this one.
        var round = Ask(session, Sending(Sayings[6])).OfType<Effect.Transmit>().Single();
        var read =
            (DecodeResult.Read)MessageCodec.Decode(round.Frame.Head, Names, new GossipOptions());
        Assert.Empty(((GossipMessage.AntiEntropy)read.Message).Topics);
    }

    /// <summary>Sessions hear of a policy only once it is stored.</summary>
    [Fact]
    public void Nothing_is_pushed_on_before_sessions_know_the_policy()
    {
        var (owner, founding) = PolicyWriter.Found(new(1));
        var ann = owner.Other(new(2));
        var terms = owner.Say(
            new PolicyChange.NewTerms(new() { Scope = TopicScope.Region }), founding);
        var invitation = owner.Say(new PolicyChange.Invitation(ann.Did, true, 0, ""), terms);
        var rig = new ReplicaRig(owner.Topic, new(0));
        rig.Tell(new Signal.Subscribed(new(2), ann.Did, owner.Topic.Id, true));

        rig.IsDiskBusy = true;
        rig.Announce(founding);
        rig.Announce(terms, invitation);
        Assert.Empty(rig.Told.OfType<Signal.Send>());

        rig.IsDiskBusy = false;
        Assert.Equal(
            TopicScope.Region, rig.Told.OfType<Signal.TopicCarried>().Last().Scope);
        rig.Announce(owner.Say(
            new PolicyChange.Appointment(ann.Did, PolicyRole.Delegate), invitation));
        Assert.Equal([2], rig.Told.OfType<Signal.Send>().Select(sent => sent.Link.Number));
    }

    [Fact]
    public void A_scope_of_a_later_version_closes_the_topic()
    {
        Assert.True(IsRead(TopicScope.Cluster));
        Assert.False(IsRead(TopicScope.Cluster + 1));

        static bool IsRead(TopicScope scope) => PolicyFormat.TryDecode(
            PolicyFormat.Encode(new PolicyChange.NewTerms(new() { Scope = scope })), out _);
    }

    private static PeerSession Session(string region, bool isMember, Signal.TopicCarried? carried)
    {
        var self = new LocalNode(Some.Author(1), 1, "test", "") { Region = region };
        var session = new PeerSession(
            Link, Their, null, new(1), self, new(), isMember: isMember);
        Ask(session, carried is null ? [new Signal.Started()] : [new Signal.Started(), carried]);
        return session;
    }

    private static Signal.Frame Hello(string region) => Frame(new GossipMessage.Hello(
        ProtocolLimits.ProtocolVersion, "test", Their, 2, new(2), "", 1 << 20)
    {
        Region = region,
    });

    private static Signal.Frame Frame(GossipMessage message) =>
        new(Link, MessageCodec.Encode(message, Names));

    private static Signal.Send Sending(GossipMessage message) => new(Link, message);

    private static IEnumerable<T> Told<T>(IEnumerable<Effect> effects)
        where T : Signal =>
        effects.OfType<Effect.Tell>().Select(told => told.Signal).OfType<T>();

    private static Effect[] Ask(PeerSession session, params Signal[] signals)
    {
        var outbox = new Outbox();
        foreach (var signal in signals)
        {
            session.Handle(signal, new(TimeSpan.FromSeconds(1), 1), outbox);
        }

        return outbox.Drain();
    }
}
