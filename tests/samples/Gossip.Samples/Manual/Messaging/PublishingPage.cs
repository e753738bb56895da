using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.Hosting;

namespace Gossip.Samples.Manual.Messaging;

public abstract record OrderEvent(string Id);

public sealed record OrderPlaced(string Id, int Count) : OrderEvent(Id);

public sealed record OrderCancelled(string Id) : OrderEvent(Id);

/// <summary>The examples of docs/publishing.md.</summary>
public static class PublishingPage
{
    public static void Register(IHostApplicationBuilder builder)
    {
        builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"))
            .AddMessage<OrderPlaced>("order-placed")
            .AddMessage<OrderCancelled>("order-cancelled");
    }

    /// <summary>Publishes four order events, and returns the position of the first.</summary>
    public static async Task<MessagePosition> PublishAsync(
        IGossipPublisher publisher, TextWriter output)
    {
        var receipt = await publisher.PublishAsync("ordering/orders", new OrderPlaced("17", 2));

        await publisher.PublishAsync("notes", "The shop is open.");
        await publisher.PublishAsync("notes", new byte[] { 1, 2, 3 });

        OrderEvent[] events = [new OrderPlaced("18", 1), new OrderCancelled("17")];
        var receipts = await publisher.PublishManyAsync("ordering/orders", events, new()
        {
            Headers = new Dictionary<string, string> { ["region"] = "eu" },
        });
        await output.WriteLineAsync($"{receipts.Count} messages in a batch");

        var options = new PublishOptions { Acks = Acks.Peers(1), MessageId = "order-19" };
        try
        {
            await publisher.PublishAsync("ordering/orders", new OrderPlaced("19", 5), options);
        }
        catch (AcknowledgementException e)
        {
            // The message is published. Repeat the call with the same message id to wait again.
            await output.WriteLineAsync($"{e.Published[0].Holders.Count} peers have it so far.");
        }

        return receipt.Position;
    }

    public static async Task ExpireAndDelayAsync(IGossipPublisher publisher)
    {
        await publisher.PublishAsync("doors", "open", new PublishOptions
        {
            TimeToLive = TimeSpan.FromSeconds(30),
        });

        await publisher.PublishAsync("billing/reminders", "Please pay order 17.", new PublishOptions
        {
            Delay = TimeSpan.FromDays(3),
            DelayKey = "unpaid/17",
        });

        // When the payment arrives, on any instance:
        await publisher.CancelDelayedAsync("billing/reminders", "unpaid/17");
    }

    public static async Task ResetWatchdogAsync(IGossipPublisher publisher, string sensor)
    {
        await publisher.PublishAsync(
            "silences", sensor, new() { Delay = TimeSpan.FromSeconds(20), DelayKey = sensor });
    }

    public static async Task IdentifyAsync(IGossipPublisher publisher, OrderPlaced order)
    {
        await publisher.PublishAsync("ordering/orders", order, new PublishOptions
        {
            MessageId = $"placed/{order.Id}",
        });

        await publisher.PublishAsync("ordering/orders", order, new PublishOptions
        {
            Subject = "orders.eu.placed",
        });
    }

    public static async Task PublishWithIdsAsync(IGossipPublisher publisher, OrderPlaced[] orders)
    {
        var messages = orders.Select(order => OutgoingMessage.Of(order) with
        {
            MessageId = $"placed/{order.Id}",
            PartitionKey = order.Id,
        });
        await publisher.PublishBatchAsync("ordering/orders", messages);
    }

    public static async Task PublishLaterAsync(
        GossipNode node, IGossipPublisher publisher, OrderPlaced order)
    {
        var row = node.Serialize(
            "ordering/orders", OutgoingMessage.Of(order) with { MessageId = $"placed/{order.Id}" });

        // Save row.Data and row.Headers in your transaction. Later, on any instance:
        var message = OutgoingMessage.Of(new SerializedMessage(row.Data, row.Headers));
        await publisher.PublishBatchAsync("ordering/orders", [message]);
    }

    /// <summary>The example of a filter in docs/reading.md.</summary>
    public static SubscribeOptions Select()
    {
        var options = new SubscribeOptions
        {
            Filter = new MessageSelector
            {
                Subject = "orders.*.placed",
                Headers = new Dictionary<string, string> { ["tier"] = "gold" },
            },
        };
        return options;
    }
}
