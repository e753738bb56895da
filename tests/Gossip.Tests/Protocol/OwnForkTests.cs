using Gossip.Actors.Protocol;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>An author sees an entry of its log, and no peer has the slots before it.</summary>
[Row("G5")]
public sealed class OwnForkTests
{
    [Fact]
    public void An_older_entry_closes_the_log_at_the_first_slot_since_the_start()
    {
        var lost = WriteFiveEntries(at: 2000)[^1];
        var author = RestartAndWriteSecondEntry(at: 3000);

        author.Announce(lost);

        Assert.Equal(2, author.ClosedAt(lost.Dot.Log));
    }

    [Fact]
    public void A_newer_entry_can_follow_what_was_written_and_closes_nothing()
    {
        var lost = WriteFiveEntries(at: 4000)[^1];
        var author = RestartAndWriteSecondEntry(at: 3000);

        author.Announce(lost);

        Assert.Equal(author.Written[0].Dot.Log, lost.Dot.Log);
        Assert.Null(author.ClosedAt(lost.Dot.Log));
    }

    [Fact]
    public void An_older_header_that_the_author_has_not_signed_closes_nothing()
    {
        var lost = WriteFiveEntries(at: 2000)[1];
        var forged = Entry.Sign(lost.Header, lost.PayloadList, new SimulatedKeys(9));
        var author = RestartAndWriteSecondEntry(at: 3000);

        author.Announce(forged);

        Assert.Equal(1, author.Refused[RefusalCode.SignatureWrong]);
        Assert.Null(author.ClosedAt(lost.Dot.Log));
    }

    private static List<Entry> WriteFiveEntries(long at)
    {
        var author = WriteFirstEntry();
        author.UnixMilliseconds = at;
        for (var seq = 2; seq <= 5; seq++)
        {
            author.Publish($"lost {seq}");
        }

        return author.Written;
    }

    private static ReplicaRig RestartAndWriteSecondEntry(long at)
    {
        var author = WriteFirstEntry();
        author.UnixMilliseconds = at;
        author.Restart();
        author.Publish("second");
        return author;
    }

    private static ReplicaRig WriteFirstEntry()
    {
        var author = new ReplicaRig { UnixMilliseconds = 1000 };
        author.Publish("first");
        return author;
    }
}
