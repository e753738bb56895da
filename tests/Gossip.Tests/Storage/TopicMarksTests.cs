using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Storage;

/// <summary>The names are spelled out, because stores of earlier releases have them.</summary>
public sealed class TopicMarksTests
{
    [Theory]
    [InlineData(TopicMarks.CatchingUp, "\tcatching-up", false, null)]
    [InlineData(TopicMarks.Returned, "\treturned", false, null)]
    [InlineData(TopicMarks.Effects + "cart", "effects/cart", false, null)]
    [InlineData(TopicMarks.Sent, "\tsent", true, null)]
    [InlineData(TopicMarks.Forwarded, "\tforwarded", true, null)]
    [InlineData(TopicMarks.SearchedEntities, "\tentities", true, null)]
    [InlineData(TopicMarks.RemovedEvents + "cart", "\tentities/cart", true, null)]
    [InlineData(TopicMarks.Withdrawn + "a/1", "\twithdrawn/a/1", true, null)]
    [InlineData(TopicMarks.Holder + "Group/", "\tholder/Group/", true, null)]
    [InlineData(TopicMarks.Origin + "AB", "\torigin/AB", true, null)]
    [InlineData(TopicMarks.EntityHold + "cart", "entities/cart", true, "entities/cart")]
    [InlineData(TopicMarks.LatestSnapshot, "\tlatest/snapshot/", true, "latest/values")]
    [InlineData(TopicMarks.LatestOptions, "\tlatest/options/", false, "latest/values")]
    [InlineData(TopicMarks.LatestCheck, "\tlatest/check/", false, "latest/values")]
    [InlineData(TopicMarks.Replay + "a/1/2", "\treplay/a/1/2", false, "\treplay/a/1/2")]
    [InlineData(TopicMarks.Reset + "audit", "\treset/audit", false, "audit")]
    [InlineData(TopicMarks.Passed + "audit\t1/2/3", "\tpassed/audit\t1/2/3", false, "audit")]
    [InlineData(TopicMarks.Handled + "audit\tuntil", "\thandled/audit\tuntil", false, "audit")]
    public void Each_kind_keeps_its_stored_name_and_its_readers(
        string name, string stored, bool isShared, string? copiedWith) => Assert.Equal(
        (stored, isShared, copiedWith),
        (name, TopicMarks.IsShared(name), TopicMarks.FindSubscription(name)));

    [Fact]
    public void A_range_of_messages_is_read_back_from_its_mark()
    {
        MessageRange range = new(new(1, 2), new(3, 0), new(7, 4));

        var mark = TopicMarks.Of(TopicMarks.Passed, "audit", range);

        Assert.Equal(new("\tpassed/audit\t1/2/3", 7) { Payloads = 4 }, mark);
        Assert.Equal(range, TopicMarks.RangeOf(mark));
    }
}
