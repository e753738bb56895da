using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Actors.Protocol.Replication;
using Gossip.Actors.Protocol.Sessions;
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
        RestartConfirmed();
        _author.Facts = HandledUpTo(handled);

        _author.Publish("after the restore");

        Assert.Equal(continues, _author.Written[0].Dot.Log == _author.Written[1].Dot.Log);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void A_peer_confirms_a_log_only_if_no_later_slot_is_handled(long handled, bool confirms)
    {
        var entry = _author.Written[0];
        var peer = new ReplicaRig(ReplicaRig.Name, new(5)) { Facts = HandledUpTo(handled) };
        peer.Announce(entry);

        Receive(peer, from: 0, new GossipMessage.LogClaim(Topic, [new(entry.Dot.Log, 1)]));

        var sent = peer.Told.OfType<Signal.Send>().Select(send => send.Message);
        var verdict = Assert.Single(sent.OfType<GossipMessage.LogVerdict>());
        Assert.Equal(confirms ? ClaimAnswer.Confirmed : ClaimAnswer.Refused, verdict.Answer);
    }

    [Fact]
    public void A_log_is_not_continued_while_the_time_is_unknown()
    {
        RestartConfirmed();
        _author.Facts = new() { IsTimeUnknown = true };

        _author.Publish("after the restore");

        Assert.NotEqual(_author.Written[0].Dot.Log, _author.Written[1].Dot.Log);
    }

    [Fact]
    public void Received_entries_and_later_publishes_need_no_costly_facts()
    {
        RestartConfirmed();
        _author.Asked.Clear();
        _author.Announce(ReplicaRig.Write(new(3), 1, null, "from a peer"));
        Assert.All(_author.Asked, asked => Assert.Equal(default, asked));

        _author.Publish("decides on the log");
        _author.Asked.Clear();
        _author.Publish("follows");
        Assert.All(_author.Asked, asked => Assert.Equal(default, asked));
    }

    [Fact]
    public void Readers_learn_of_entries_that_an_imported_seat_had_deleted()
    {
        var first = ReplicaRig.Write(new(3), 1, null, "deleted");
        _author.Facts = new() { AcceptsGaps = true };
        _author.Announce(ReplicaRig.Write(new(3), 2, first, "kept"));

        _author.Tell(new Imported(Topic, default)
        {
            Deleted = [new(first.Dot.Log, IntervalSet.UpTo(1), null)],
        });

        Assert.Equal(1, _author.Missed.Sum());
    }

    private void RestartConfirmed()
    {
        _author.Draw = () => 8;
        _author.RollbackRisk = new();
        _author.Restart();
        Receive(_author, from: 5, new GossipMessage.LogVerdict(Topic, ClaimAnswer.Confirmed));
    }

    private TopicFacts HandledUpTo(long seq)
    {
        var range = MessageRange.Of(LogKey.Of(_author.Written[0].Dot.Log), new SeqRange(1, seq));
        return new() { Handled = [MessageFrontier.Of(range)] };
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
