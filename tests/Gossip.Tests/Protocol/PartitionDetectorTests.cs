using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;

namespace Gossip.Tests.Protocol;

public sealed class PartitionDetectorTests
{
    /// <summary>The timer of a loss that is over says nothing about the next one.</summary>
    [Fact]
    public void Each_loss_has_a_timer_of_its_own()
    {
        var (peer, outbox) = (Some.Author(1), new Outbox());
        var detector = new PartitionDetector(TimeSpan.FromSeconds(30));
        detector.Lose(peer, default, outbox);
        var first = TimerOf(outbox);
        detector.Return(peer, outbox);
        detector.Lose(peer, default, outbox);
        var second = TimerOf(outbox);

        detector.Judge(peer, first.Number, At(30), outbox);
        Assert.DoesNotContain(outbox.Drain(), effect => effect is Effect.RaiseEvent);

        detector.Judge(peer, second.Number, At(30), outbox);
        Assert.Contains(outbox.Drain(), effect => effect is Effect.RaiseEvent);
    }

    /// <summary>The peer may have come back, and this node has not heard of it yet.</summary>
    [Fact]
    [Row("F9")]
    public void A_node_that_was_stopped_itself_suspects_nobody_at_once()
    {
        var (peer, outbox) = (Some.Author(1), new Outbox());
        var detector = new PartitionDetector(TimeSpan.FromSeconds(30));
        detector.Lose(peer, default, outbox);
        detector.Judge(peer, TimerOf(outbox).Number, At(50), outbox);
        var effects = outbox.Drain();
        Assert.DoesNotContain(effects, effect => effect is Effect.RaiseEvent);

        var again = effects.OfType<Effect.After>().Single();
        detector.Judge(
            peer, ((Signal.PartitionTimeout)again.Signal).Number, At(80), outbox);
        Assert.Contains(outbox.Drain(), effect => effect is Effect.RaiseEvent);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Row("F9")]
    public void A_peer_that_is_slow_to_name_its_topics_is_still_healed_once(bool changesLink)
    {
        var (peer, outbox) = (Some.Author(1), new Outbox());
        var detector = new PartitionDetector(TimeSpan.FromSeconds(30));
        detector.Lose(peer, default, outbox);
        detector.Judge(peer, TimerOf(outbox).Number, At(30), outbox);
        detector.Connect(new(1), peer, At(40));
        detector.Release(_ => false, At(60), outbox);
        if (changesLink)
        {
            detector.Connect(new(2), peer, At(60));
            detector.Disconnect(new(new(1), "already connected"), _ => false, At(60), outbox);
        }

        outbox.Drain();

        detector.Return(peer, outbox);
        detector.Heal(peer, At(61), outbox);
        detector.Heal(peer, At(62), outbox);

        Assert.Equal(
            new Effect.RaiseEvent(new NodeEvent.PartitionHealed(peer, TimeSpan.FromSeconds(61))),
            Assert.Single(outbox.Drain().OfType<Effect.RaiseEvent>()));
    }

    private static ClockReading At(int seconds) => new(TimeSpan.FromSeconds(seconds), 1);

    private static Signal.PartitionTimeout TimerOf(Outbox outbox) => outbox.Drain()
        .OfType<Effect.After>().Select(after => after.Signal)
        .OfType<Signal.PartitionTimeout>().Single();
}
