using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Replication;
using Gossip.Actors.Protocol.Sessions;

namespace Gossip.Tests.Seats;

/// <summary>One instance gives up a gap for all, although each has other peers.</summary>
[Row("G56")]
public sealed class SharedGapTests
{
    private static readonly TopicName Name = new("orders");
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    [Fact]
    public void Gap_is_given_up_only_when_no_other_instance_fills_it()
    {
        var log = new TestLog(Name, 1);
        TopicState topic = new(new() { Topic = log.Topic, Name = Name, IsShared = true });
        UnavailableSlotSearch search = new(Patience, topic);
        PullScheduler pulls =
            new(topic, new(), lanes: null!, new(topic, new()), _ => false, _ => false);
        Link peer = new(1);
        Hold(10);
        search.Note(peer, [new(log.Id, new(10, 10, IntervalSet.Empty), 0, null, 0)], After(0));

        Hold(1);
        Assert.Empty(search.Take([peer], pulls, After(1)));
        Hold(2);
        Assert.Empty(search.Take([peer], pulls, After(2)));

        var lost = Assert.Single(search.Take([peer], pulls, After(3)));
        Assert.Equal(IntervalSet.Of(new SeqRange(3, 9)), lost.Slots);

        void Hold(long seq) => topic.LogOf(log.Id).Add(log[seq].Header, log[seq].Id);
    }

    private static ClockReading After(int periods) => new(periods * Patience, 0);
}
