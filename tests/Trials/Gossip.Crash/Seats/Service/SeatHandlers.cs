using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.EntityFrameworkCore;

namespace Gossip.Crash;

/// <summary>Reports each message. Some orders fail on their first attempt in each process.
/// </summary>
internal sealed class SeatHandler : IMessageHandler<SeatMessage>
{
    private const int FailureInterval = 20;

    private static readonly ConcurrentDictionary<long, bool> Failed = new();

    /// <summary>
    /// The line is in the pipe before the group can save its progress, so no kill loses it. It has
    /// the time, because the trial reads the pipes of several processes in any order.
    /// </summary>
    public static void Report(Message<SeatMessage> message) => Console.WriteLine(
        $"handled {message.Topic} {message.Value.Number} {SeatClock.Now.Ticks}");

    public Task HandleAsync(Message<SeatMessage> message, CancellationToken cancellationToken)
    {
        var number = message.Value.Number;
        if (message.Topic == SeatLayout.Orders && number % FailureInterval == 0
            && Failed.TryAdd(number, true))
        {
            Console.WriteLine("threw");
            throw new InvalidOperationException("A planned failure.");
        }

        Report(message);
        return Task.CompletedTask;
    }
}

/// <summary>Writes a row and an invoice for each sale, through the inbox.</summary>
internal sealed class SeatInboxHandler(SeatContext db) : IMessageHandler<SeatMessage>
{
    public async Task HandleAsync(Message<SeatMessage> message, CancellationToken cancellationToken)
    {
        await db.HandleOnceAsync(SeatLayout.Billing, message, WriteInvoice, cancellationToken);
        SeatHandler.Report(message);

        void WriteInvoice()
        {
            db.Add(new SeatContext.Row { Number = message.Value.Number });
            db.Publish(SeatLayout.Invoices, message.Value);
        }
    }
}

/// <summary>Reports each request, and answers with its negated number.</summary>
internal sealed class SeatResponder : IGossipResponder<SeatMessage, SeatMessage>
{
    public Task<SeatMessage> RespondAsync(
        Message<SeatMessage> request, CancellationToken cancellationToken)
    {
        Console.WriteLine($"served {request.Value.Number}");
        return Task.FromResult(new SeatMessage(-request.Value.Number));
    }
}
