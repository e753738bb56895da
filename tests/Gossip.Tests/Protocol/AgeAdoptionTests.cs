using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Deletion;
using Gossip.Actors.Protocol.Replication;
using Gossip.Actors.Protocol.Sessions;

namespace Gossip.Tests.Protocol;

[Row("E3")]
public sealed class AgeAdoptionTests
{
    [Fact]
    public void An_entry_keeps_its_place_in_the_order_while_it_waits_for_its_commit()
    {
        var entry = new TestLog(new("t"), 1).Range(1, 1).Single();
        var topic = entry.SignedHeader.Topic;
        var link = new Link(1);
        var state = new TopicState(new() { Topic = topic, Name = new("t") })
        {
            Facts = new() { IsFirstCopy = true },
        };
        var adoption = new AgeAdoption(state, hasMembers: true);
        adoption.Add(new(link, Some.Author(2), topic, IsSubscribed: true) { IsMember = true });
        var commit = new PendingCommit();

        adoption.Adopt(link, new(topic, 1, [entry], [], []), [entry], commit, After(5000));

        Assert.Equal(new EntryAge(0, 7000), commit.AgesAt(After(7000))![entry.Dot]);

        ClockReading After(long milliseconds) =>
            new(TimeSpan.FromMilliseconds(milliseconds), entry.Header.Time + milliseconds);
    }
}
