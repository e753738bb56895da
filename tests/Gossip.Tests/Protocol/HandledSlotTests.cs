using Gossip.Actors.Protocol;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>A consumer group's progress shows slots of a log that no node holds any more.</summary>
[Row("G5")]
public sealed class HandledSlotTests
{
    private static readonly TopicId Topic = TopicId.OfPublic(ReplicaRig.Name);
    private static readonly Link Session = new(2);

    private readonly ReplicaRig _author = new();

    public HandledSlotTests() => _author.Publish("before the image");

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void An_author_continues_a_confirmed_log_only_if_no_later_slot_is_handled(
        long handled, bool continues)
    {
        _author.Draw = () => 8;
        _author.RollbackRisk = new() { ReadPeers = () => [], IsLossKnown = () => false };
        _author.Restart();
        Receive(_author, from: 5, new GossipMessage.LogVerdict(Topic, ClaimAnswer.Confirmed));
        _author.HandledUpTo = handled;

        _author.Publish("after the restore");

        Assert.Equal(continues, _author.Written[0].Dot.Log == _author.Written[1].Dot.Log);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void A_peer_confirms_a_log_only_if_no_later_slot_is_handled(long handled, bool confirms)
    {
        var entry = _author.Written[0];
        var peer = new ReplicaRig(ReplicaRig.Name, new(5)) { HandledUpTo = handled };
        peer.Announce(entry);

        Receive(peer, from: 0, new GossipMessage.LogClaim(Topic, [new(entry.Dot.Log, 1)]));

        var sent = peer.Told.OfType<Signal.Send>().Select(send => send.Message);
        var verdict = Assert.Single(sent.OfType<GossipMessage.LogVerdict>());
        Assert.Equal(confirms ? ClaimAnswer.Confirmed : ClaimAnswer.Refused, verdict.Answer);
    }

    private static void Receive(ReplicaRig node, int from, GossipMessage message)
    {
        var member = new SimulatedKeys(from).Self;
        node.Tell(
            new Signal.Subscribed(Session, member, Topic, true)
            {
                GuardingInstance = 1,
                IsMember = true,
            });
        node.Tell(new Signal.Received(Session, member, message, 1));
    }
}
