using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Runtime;

/// <summary>A hub has a session and a topic for each site, and a change reaches only its own.
/// </summary>
public sealed class SignalRouterTests : ActorTestKit
{
    [Fact]
    public void Only_the_topics_that_were_shared_on_a_link_hear_of_its_end()
    {
        var otherId = new MachineId.Topic(TopicId.OfPublic(new("other")));
        var (shared, other) = (ProbeAs(new MachineId.Topic(News.Id)), ProbeAs(otherId));

        Router.Tell(new Signal.Subscribed(SomeLink, Peer, News.Id, true));
        Router.Tell(new Signal.Subscribed(SomeLink, Peer, News.Id, false));
        Router.Tell(new Signal.PeerDown(SomeLink, "gone"));
        Router.TellOne(otherId, new Signal.Stopping());

        Next<Signal.PeerDown>(shared);
        other.ExpectMsg<Signal.Stopping>();
    }

    [Fact]
    public void A_topic_that_got_only_a_claim_on_a_link_hears_of_its_end()
    {
        var topic = ProbeAs(new MachineId.Topic(News.Id));

        Router.Tell(
            new Signal.Received(SomeLink, Peer, new GossipMessage.LogClaim(News.Id, []), 1));
        Router.Tell(new Signal.PeerDown(SomeLink, "gone"));

        Next<Signal.PeerDown>(topic);
    }

    [Fact]
    public void A_guest_hears_of_a_policy_only_while_it_is_named_and_when_that_ends()
    {
        var (guest, member) = (CreateTestProbe(), ProbeAs(new MachineId.Session(new(2))));
        Router.Add(
            new MachineId.Session(SomeLink), guest, new(1, Sys.EventStream), new(Peer, new()));
        Did[][] invited = [[Some.Author(3)], [Peer], [], [Some.Author(4)]];
        var reports = Array.ConvertAll(
            invited,
            keys => new Signal.TopicCarried(News.Id, TopicName.Of("site", Node.Self.Did))
            {
                Invited = ReadAccess.Of(keys),
            });

        Array.ForEach(reports, Router.Tell);
        Router.TellSessions(new Signal.Stopping());

        Assert.Equal<object>([reports[1], reports[2], new Signal.Stopping()], guest.ReceiveN(3));
        Assert.Equal<object>(reports, member.ReceiveN(4));
    }
}
