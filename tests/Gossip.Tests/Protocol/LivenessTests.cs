using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Protocol.Wire;

namespace Gossip.Tests.Protocol;

/// <summary>When is a peer taken for dead, and when is it this node that was away?</summary>
public sealed class LivenessTests
{
    private readonly Liveness _liveness = new(new());
    private TimeSpan _now;

    public LivenessTests() => _liveness.Open(_now);

    [Fact]
    [Row("F9")]
    public void A_silent_peer_is_sent_a_ping_and_is_dead_within_ten_seconds()
    {
        Assert.IsType<Liveness.Verdict.Silent>(Check());
        Assert.Equal(TimeSpan.FromSeconds(5), _now);
        Assert.IsType<Liveness.Verdict.Dead>(Check());
        Assert.InRange(_now, TimeSpan.FromSeconds(8), TimeSpan.FromSeconds(10));
    }

    [Fact]
    public void Whoever_answers_is_alive()
    {
        for (var i = 0; i < 100; i++)
        {
            if (Check() is Liveness.Verdict.Silent)
            {
                _liveness.Hear(_now += TimeSpan.FromSeconds(1));
            }
        }

        Assert.InRange(_now, TimeSpan.FromMinutes(3), TimeSpan.FromMinutes(10));
    }

    /// <summary>What the peer sent meanwhile is read after this check.</summary>
    [Fact]
    [Row("F9")]
    public void A_node_that_was_stopped_itself_takes_nobody_for_dead()
    {
        Assert.IsType<Liveness.Verdict.Silent>(Check());
        Assert.IsType<Liveness.Verdict.Alive>(Check(late: TimeSpan.FromSeconds(20)));
        Assert.IsType<Liveness.Verdict.Silent>(Check());

        // It finds out, all the same.
        Assert.IsType<Liveness.Verdict.Dead>(Check());
    }

    private Liveness.Verdict Check(TimeSpan late = default)
    {
        _now += _liveness.Wait(_now, isGreeting: false) + late;
        return _liveness.Judge(_now, isGreeting: false);
    }

    /// <summary>A node whose disk hangs lets its peers wait, and so hears nothing of them.
    /// </summary>
    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void A_peer_that_has_to_wait_for_this_node_is_not_silent(
        bool isWaiting, bool isEnded)
    {
        var (link, their) = (new Link(1), Some.Author(2));
        var session = new PeerSession(
            link, their, null, new(1), new(Some.Author(1), 1, "test", ""), new(),
            new LocalRateLimiter());
        var hello = new GossipMessage.Hello(
            ProtocolLimits.ProtocolVersion, "test", their, 2, new(2), "", 1 << 20);
        var outbox = new Outbox();
        session.Handle(new Signal.Started(), At(0), outbox);
        session.Handle(new Signal.Frame(link, MessageCodec.Encode(hello, null)), At(0), outbox);
        session.Handle(new Signal.LivenessDue(link), At(5), outbox);
        session.Handle(
            new Signal.LivenessDue(link) { IsPeerWaiting = isWaiting }, At(9), outbox);
        Assert.Equal(isEnded, outbox.Drain().OfType<Effect.Hangup>().Any());
    }

    private static ClockReading At(int seconds) => new(TimeSpan.FromSeconds(seconds), 1);

    private sealed class LocalRateLimiter : IPeerRateLimiter
    {
        public long Take(LimitKind limit, long amount, ClockReading now) => amount;
    }
}
