using System.Collections.Concurrent;
using Gossip.Actors;

namespace Gossip.Crash;

/// <summary>The group's handler. Some messages fail on their first attempt in each process.
/// </summary>
internal sealed class SeatHandler : IMessageHandler<SeatMessage>
{
    private const int FailureInterval = 20;

    private static readonly ConcurrentDictionary<long, bool> Failed = new();

    public Task HandleAsync(Message<SeatMessage> message, CancellationToken cancellationToken)
    {
        var number = message.Value.Number;
        var fails = number % FailureInterval == 0 && Failed.TryAdd(number, true);

        // The line is in the pipe before the group can save its progress, so no kill loses it.
        Console.WriteLine($"{(fails ? "threw" : "handled")} {number}");
        return fails ? throw new InvalidOperationException("A planned failure.")
            : Task.CompletedTask;
    }
}
