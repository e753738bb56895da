using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Protocol.Safety;

namespace Gossip.Tests.Protocol;

/// <summary>Which own entry may return from a peer without being a sign of a restore.</summary>
public sealed class InterruptedLogsTests
{
    private const ulong Drawn = 0x1234_5678_9ABC_DEF0;

    private static readonly LogId Log = Some.Log(1);
    private static readonly LastSlot Head = new(Log, 7);
    private static readonly Dot Pushed = new(Log, 8);

    /// <summary>The incarnation of the first start after the crash.</summary>
    private static readonly ulong Next =
        new InterruptedLogs([Head], EarlyPushMark.Of(Log.Incarnation)).Tag(Drawn);

    [Fact]
    public void Starts_that_write_nothing_pass_the_interruption_on()
    {
        var third = new InterruptedLogs([Head], Next).Tag(~Drawn);

        Assert.NotEqual(Next, third);
        Assert.True(new InterruptedLogs([Head], third).MayHavePushed(Pushed));
    }

    [Fact]
    public void A_written_log_keeps_it_and_later_incarnations_are_fully_random()
    {
        var logs = new InterruptedLogs([Head, new(new(Log.Author, Next, default), 1)], Drawn);

        Assert.True(logs.MayHavePushed(Pushed));
        Assert.False(logs.MayHavePushed(new(Log, 9)));
        Assert.Equal(Drawn, logs.Tag(Drawn));
    }

    [Fact]
    public void A_second_entry_that_returns_is_a_loss() =>
        Assert.False(new InterruptedLogs([new(Log, 8)], Next).MayHavePushed(new(Log, 9)));

    [Fact]
    public void A_log_that_was_not_interrupted_has_no_early_push()
    {
        Assert.False(new InterruptedLogs([Head], Log.Incarnation).MayHavePushed(Pushed));
        Assert.False(new InterruptedLogs([Head], Drawn).MayHavePushed(Pushed));
    }
}
