using Gossip.Actors.Protocol;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

public sealed class CommitPacingTests
{
    private static readonly TopicName Name = new("news");
    private static readonly TopicId Topic = TopicId.OfPublic(Name);
    private static readonly SimulatedKeys Own = new(1);
    private static readonly SimulatedKeys Author = new(2);

    private readonly TopicReplica _replica = new(
        new() { Topic = Topic, Name = Name }, new(Own.Self, 1, "test", ""), Own, new(), () => 7);

    private TimeSpan _now = TimeSpan.FromSeconds(1);
    private Entry? _last;
    private long _commit;
    private Signal? _timer;

    public CommitPacingTests() => Tell(new Signal.Started());

    [Fact]
    public void In_a_busy_topic_entries_that_arrive_during_a_commit_wait_for_more()
    {
        PushEvery(1);
        Assert.Equal(0, PushDuringCommit());

        Assert.Equal([0, 0], new[] { Push(), Push() });

        Assert.Equal(3, Tell(_timer!));
    }

    [Theory]
    [InlineData(5)]
    [InlineData(0)]
    public void Nothing_waits_in_a_quiet_topic_or_while_the_clock_stands_still(int milliseconds)
    {
        PushEvery(milliseconds);

        Assert.Equal(1, PushDuringCommit());
    }

    [Fact]
    public void Nothing_waits_while_a_peer_waits_for_acknowledgements()
    {
        PushEvery(1);
        Tell(new Signal.PeerAwaitsAcks(Topic));

        Assert.Equal(1, PushDuringCommit());
    }

    [Fact]
    public void A_large_commit_does_not_wait()
    {
        PushEvery(1);
        PushDuringCommit();

        Assert.Equal(2, Push(bytes: 128 * 1024));
    }

    [Fact]
    public void A_publish_of_this_node_never_waits()
    {
        var publish = new Signal.Publish(Topic, new(1), [new(new byte[1])]);
        PushEvery(1);
        PushDuringCommit();

        Assert.Equal(2, Tell(publish));
        Push();
        Tell(publish);
        Assert.Equal(2, Store());
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 0)]
    public void The_next_entry_waits_too_if_the_last_wait_has_gained_two(int gained, int committed)
    {
        PushEvery(1);
        PushDuringCommit();
        Enumerable.Range(0, gained).ToList().ForEach(_ => Push());
        Tell(_timer!);
        Store();

        Assert.Equal(committed, Push());
    }

    /// <summary>Each entry is stored before the next arrives, so none may wait.</summary>
    private void PushEvery(int milliseconds)
    {
        for (var i = 0; i < 32; i++)
        {
            _now += TimeSpan.FromMilliseconds(milliseconds);
            Assert.Equal(1, Push());
            Store();
        }
    }

    private int PushDuringCommit()
    {
        Assert.Equal([1, 0], new[] { Push(), Push() });
        return Store();
    }

    private int Store() => Tell(new Signal.Stored(Topic, _commit));

    private int Push(int bytes = 1024)
    {
        var list = EntryFormat.EncodePayloads([new(new byte[1])]);
        var header = new Header
        {
            Network = "test",
            Topic = Topic,
            Log = new(Author.Self, 1, InvitationId.None),
            Seq = (_last?.Header.Seq ?? 0) + 1,
            Prev = _last?.Id ?? EntryId.None,
            Clock = [],
            Time = 1,
            PayloadCount = 1,
            PayloadBytes = list.Length,
            PayloadHash = Hash.OfBytes(list),
        };
        _last = Entry.Sign(header, list, Author);
        return Tell(new Signal.Received(
            new(1), Author.Self, new GossipMessage.Announcement(Topic, [_last], []), bytes));
    }

    /// <summary>Returns the number of entries in the commit that the signal starts.</summary>
    private int Tell(Signal signal)
    {
        var outbox = new Outbox();
        _replica.Handle(signal, new(_now, 1), outbox);
        var effects = outbox.Drain();
        var commit = effects.OfType<Effect.Persist>().SingleOrDefault()?.Commit;
        _commit = commit?.Number ?? _commit;
        _timer = effects.OfType<Effect.After>()
            .SingleOrDefault(timer => timer.Delay == CommitPacing.Delay)?.Signal ?? _timer;
        return commit?.Entries.Length ?? 0;
    }
}
