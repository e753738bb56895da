using Gossip.Actors;

namespace Gossip.Crash;

/// <summary>Runs on every instance of the shop, and reports each message with its position.
/// </summary>
internal sealed class SeatJournal : TopicActor<SeatMessage>
{
    private long _count;

    public SeatJournal() => State(() => _count, count => _count = count);

    protected override Task OnMessageAsync(SeatMessage message, CancellationToken stop)
    {
        _count++;
        Console.WriteLine(
            $"journaled {message.Number} {CurrentMessage.Position.Position} {IsReplaying} "
            + $"{SeatClock.Now.Ticks}");
        return Task.CompletedTask;
    }
}
