using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Replication;
using Gossip.Actors.Protocol.Replication.Mesh;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

public sealed class PushPacingTests
{
    private static readonly TopicName Name = new("news");
    private static readonly TopicId Topic = TopicId.OfPublic(Name);
    private static readonly SimulatedKeys Own = new(1);
    private static readonly TimeSpan Step = TimeSpan.FromMicroseconds(10);
    private static readonly TimeSpan Delay = new Actors.GossipOptions().Times.PushDelay;

    private readonly List<Effect> _effects = [];
    private TopicReplica _replica = null!;
    private TimeSpan _now = TimeSpan.FromSeconds(1);
    private long _calls;

    public PushPacingTests() => Start(Delay);

    [Fact]
    public void After_a_burst_entries_wait_for_one_push_but_their_receipts_do_not()
    {
        UseUpBurst();

        Assert.Empty(Publish());
        Assert.Empty(Publish());
        Assert.Equal(PushPacing.Burst + 2, _effects.OfType<Effect.Acknowledge>().Count());
        Assert.Equal([2], EndWait());
    }

    [Fact]
    public void A_commit_ends_a_wait_whose_timer_is_late()
    {
        UseUpBurst();
        Publish();
        _now += Delay;

        Assert.Equal([2], Publish());
    }

    [Fact]
    public void At_a_steady_high_rate_no_entry_is_pushed_alone()
    {
        UseUpBurst();

        var pushes = Enumerable.Range(0, 60)
            .SelectMany(i => Publish(after: i == 0 ? Step : TimeSpan.FromMilliseconds(1)));

        Assert.Equal(Enumerable.Repeat(6, 10), pushes);
    }

    [Fact]
    public void The_timer_of_an_earlier_wait_does_not_end_this_one()
    {
        UseUpBurst();
        Publish();

        Assert.Empty(Tell(new Signal.PushDue(Topic)));
        Assert.Equal([1], EndWait());
    }

    [Theory]
    [InlineData(4)]
    [InlineData(0)]
    public void Nothing_waits_at_250_a_second_or_while_the_clock_stands_still(int milliseconds)
    {
        for (var i = 0; i < 100; i++)
        {
            Assert.Equal([1], Publish(after: TimeSpan.FromMilliseconds(milliseconds)));
        }
    }

    [Theory]
    [InlineData(10, 3)]
    [InlineData(17, 1)]
    public void A_longer_delay_collects_entries_at_a_lower_rate(int milliseconds, int shared)
    {
        Start(delay: TimeSpan.FromMilliseconds(20));

        var pushes = Enumerable.Range(0, 100)
            .SelectMany(_ => Publish(after: TimeSpan.FromMilliseconds(milliseconds)));

        Assert.Equal(shared, pushes.Max());
    }

    [Fact]
    public void Nothing_waits_while_publishes_wait_for_acknowledgements()
    {
        UseUpBurst();
        Publish();

        Assert.Equal([1], Tell(new Signal.AcksAwaited(Topic)));
        Assert.Equal([1], Publish());

        _now += AuthorHeads.AwaitedTime;
        UseUpBurst();
        Assert.Empty(Publish());
    }

    [Fact]
    public void While_publishes_wait_only_the_fastest_peer_gets_each_entry_at_once()
    {
        Tell(new Signal.Subscribed(new(2), Some.Author(3), Topic, true));
        Tell(new Signal.AcksAwaited(Topic));
        Tell(new Signal.FastestPeersChanged(Topic, [Some.Author(3)]));
        for (var i = 0; i < PushPacing.Burst; i++)
        {
            Assert.Equal([1, 1], Publish());
        }

        Assert.Equal([1], Publish());
        Assert.Equal([1], Publish());
        Assert.Equal(new Link(2), LastRecipient);
        Assert.Equal([2], EndWait());
        Assert.Equal(new Link(1), LastRecipient);

        // A change of the fastest peer neither skips nor repeats an entry.
        Assert.Equal([1, 1], Publish());
        Assert.Equal([1], Publish());
        Assert.Equal([1], Tell(new Signal.FastestPeersChanged(Topic, [Some.Author(2)])));
        Assert.Equal(new Link(1), LastRecipient);
    }

    [Fact]
    public void A_clock_that_stops_during_a_wait_does_not_hold_later_entries()
    {
        UseUpBurst();
        Publish();

        Assert.Equal([2], Publish(after: TimeSpan.Zero));
    }

    [Fact]
    public void An_entry_that_waits_is_pushed_before_its_erasure_is_committed()
    {
        UseUpBurst();
        Publish();
        var receipt = _effects.OfType<Effect.Acknowledge>().Last().Receipts[0];

        Assert.Equal([1], Tell(new Signal.Erase(Topic, new(1000), receipt.Dot, receipt.Entry)));
    }

    [Fact]
    public void Enough_bytes_end_the_wait()
    {
        UseUpBurst();
        Publish();

        Assert.Equal([2], Publish(bytes: PushPacing.BytesMax));
    }

    [Fact]
    public void Waits_that_collect_nothing_are_not_repeated_soon()
    {
        for (var i = 0; i < PushPacing.IdleWaitsMax; i++)
        {
            Assert.Contains(Enumerable.Range(0, 100), _ => Publish() is []);
            Assert.Equal([1], EndWait());
        }

        for (var i = 0; i < PushPacing.PauseCommits; i++)
        {
            Assert.Equal([1], Publish());
        }

        Assert.Empty(Publish());
    }

    [Fact]
    public void A_shutdown_is_answered_after_the_entries_that_wait_are_pushed()
    {
        UseUpBurst();
        Publish();

        Assert.Equal([1], Tell(new Signal.FlushPushes(Topic, new(1000))));
        Assert.Equal(new(1000), Assert.IsType<Effect.Acknowledge>(_effects[^1]).Call);
    }

    private Link LastRecipient => _effects.OfType<Effect.Tell>().Select(tell => tell.Signal)
        .OfType<Signal.Send>().Last(send => send.Message is GossipMessage.Announcement).Link;

    private void Start(TimeSpan delay)
    {
        var options = new Actors.GossipOptions { Times = new() { PushDelay = delay } };
        _replica = new(
            new() { Topic = Topic, Name = Name }, new(Own.Self, 1, "test", ""), Own, options,
            () => 7);
        Tell(new Signal.Started());
        Tell(new Signal.Subscribed(new(1), Some.Author(2), Topic, true));
    }

    private void UseUpBurst()
    {
        for (var i = 0; i < PushPacing.Burst; i++)
        {
            Assert.Equal([1], Publish());
        }
    }

    private int[] EndWait()
    {
        var timer = _effects.OfType<Effect.After>().Last(after => after.Signal is Signal.PushDue);
        _now += timer.Delay;
        return Tell(timer.Signal);
    }

    private int[] Publish(int bytes = 1, TimeSpan? after = null)
    {
        _now += after ?? Step;
        Tell(new Signal.Publish(Topic, new(++_calls), [new(new byte[bytes])]));
        var commit = _effects.OfType<Effect.Persist>().Last().Commit;
        return Tell(new Signal.Stored(Topic, commit.Number));
    }

    /// <summary>Returns the number of entries in each push that the signal causes.</summary>
    private int[] Tell(Signal signal)
    {
        var outbox = new Outbox();
        _replica.Handle(signal, new(_now, 1), outbox);
        var effects = outbox.Drain();
        _effects.AddRange(effects);
        return
        [
            .. effects.OfType<Effect.Tell>().Select(tell => (tell.Signal as Signal.Send)?.Message)
                .OfType<GossipMessage.Announcement>().Select(push => push.Entries.Length),
        ];
    }
}
