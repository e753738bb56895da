using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Protocol.Wire;

namespace Gossip.Tests.Protocol;

/// <summary>Two nodes share thousands of topics: none is left out, and none pays for others.
/// </summary>
public sealed class ManyTopicsTests
{
    private static readonly Link Link = new(1);
    private static readonly Did Their = Some.Author(2);
    private static readonly LocalNode Self = new(Some.Author(1), 1, "test", "");
    private static readonly LogDigest Digest = new(
        Some.Log(3), new(1, 1, IntervalSet.Empty), 7, null, 7);

    private readonly VersionVectors _versions = new(Self, new());

    [Fact]
    public void An_entry_costs_the_same_among_ten_topics_and_among_thousands()
    {
        Share(10);
        var few = CostOfAnEntry();
        Share(5000);
        Assert.InRange(CostOfAnEntry(), 1, 2 * few);
    }

    /// <summary>Only the new status view and the list of the compared topics remain.</summary>
    [Fact]
    public void An_equal_round_allocates_little_for_each_topic()
    {
        const int Topics = 1000;
        Share(Topics);
        for (var i = 1; i <= Topics; i++)
        {
            Ask(_versions, new Signal.Advanced(Topic(i), Digest));
        }

        // The first rounds also tell the heads, and hash the roots.
        var cost = Enumerable.Range(1, 4).Select(CostOfAnEqualRound).ToArray()[^1];
        Assert.InRange(cost / Topics, 1, 700);
    }

    [Fact]
    public void A_topic_that_is_named_beyond_the_rate_is_shared_later()
    {
        var allowance = new Allowance();
        var session = new PeerSession(Link, Their, null, new(1), Self, new(), allowance);
        var hello = new GossipMessage.Hello(
            ProtocolLimits.ProtocolVersion, "test", Their, 2, new(2), "", 1 << 20);
        var subscribe = new GossipMessage.Subscribe(
            new TopicTokens(new(2), new(1)).TokenOf(Topic(1)));
        Assert.Empty(Ask(
            session, new Signal.Started(), new Signal.TopicCarried(Topic(1), new("topic-1")),
            Frame(hello), Frame(subscribe)).OfType<Signal.Subscribed>());

        allowance.IsOpen = true;
        Assert.Single(Ask(session, new Signal.LivenessDue(Link)).OfType<Signal.Subscribed>());
    }

    private static TopicId Topic(int number) => TopicId.OfPublic(new($"topic-{number}"));

    private static Signal.Frame Frame(GossipMessage message) =>
        new(Link, MessageCodec.Encode(message, null));

    /// <summary>What a machine that is told this tells others.</summary>
    private static Signal[] Ask(IStateMachine stateMachine, params Signal[] signals)
    {
        var outbox = new Outbox();
        foreach (var signal in signals)
        {
            stateMachine.Handle(signal, new(TimeSpan.FromSeconds(1), 1), outbox);
        }

        return [.. outbox.Drain().OfType<Effect.Tell>().Select(told => told.Signal)];
    }

    private void Share(int topics)
    {
        for (var i = 1; i <= topics; i++)
        {
            Ask(
                _versions, new Signal.TopicCarried(Topic(i), new($"topic-{i}")),
                new Signal.Subscribed(Link, Their, Topic(i), true));
        }
    }

    /// <summary>In bytes allocated, the second time: the first one compiles.</summary>
    private long CostOfAnEntry()
    {
        var (before, advanced) = (0L, new Signal.Advanced(Topic(1), Digest));
        for (var i = 0; i < 2; i++)
        {
            Ask(_versions, new Signal.HeadsDue());
            before = GC.GetAllocatedBytesForCurrentThread();
            Ask(_versions, advanced, new Signal.HeadsDue());
        }

        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    /// <summary>In bytes allocated by the side that begins it.</summary>
    private long CostOfAnEqualRound(int number)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        var (id, outbox) = (new RoundId(number, IsOurs: true), new Outbox());
        var round = new AntiEntropyRound(Link, id, default, new(new(), null), new Random(1))
        {
            OpenedAt = TimeSpan.FromSeconds(number),
        };
        var taken = Ask(_versions, new Signal.TakeSnapshot(Link, id) { IsKeyed = true });
        round.Start(((Signal.SnapshotTaken)taken[0]).Topics, outbox);
        var sent = (Signal.Send)((Effect.Tell)outbox.Drain()[0]).Signal;
        var summary = (GossipMessage.AntiEntropy)sent.Message;
        round.Take(summary with { IsInitiator = false, Step = RoundStep.Equal }, outbox);
        Ask(_versions, ((Effect.Tell)outbox.Drain()[0]).Signal, new Signal.HeadsDue());
        Assert.True(round.Outcome?.IsEqual);
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private sealed class Allowance : IPeerRateLimiter
    {
        public bool IsOpen { get; set; }

        public long Take(LimitKind limit, long amount, ClockReading now) => IsOpen ? amount : 0;
    }
}
