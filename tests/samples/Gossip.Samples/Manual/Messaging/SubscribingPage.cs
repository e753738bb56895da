using Akka.Actor;
using Gossip.Actors;

namespace Gossip.Samples.Manual.Messaging;

/// <summary>The examples of docs/reading.md.</summary>
public static class SubscribingPage
{
    public static async Task ReadAsync(
        IGossipSubscriber subscriber, Action<OrderEvent> handle, CancellationToken token)
    {
        await foreach (var message in
            subscriber.SubscribeAsync<OrderEvent>("ordering/orders", token))
        {
            handle(message.Value);
        }
    }

    public static async Task BillAsync(
        IGossipSubscriber subscriber, Action<OrderEvent> handle, CancellationToken token)
    {
        await foreach (var message in subscriber.SubscribeAsync<OrderEvent>(
            "ordering/orders", new() { Name = "billing" }, token))
        {
            handle(message.Value);
            await message.AcknowledgeAsync(token);
        }
    }

    public static SubscribeOptions Resume(MessagePosition savedPosition)
    {
        var resume = new SubscribeOptions
        {
            Start = StartAt.After(savedPosition),
            OnUnreadable = UnreadableAction.Wait,
        };
        return resume;
    }

    public static SubscribeOptions Tolerate(IGossipPublisher publisher)
    {
        var tolerant = new SubscribeOptions
        {
            Name = "reporting",
            OnUnreadable = UnreadableAction.Skip,
            OnSkipped = (error, cancellationToken) => publisher.PublishAsync(
                "orders-unreadable",
                error.RawMessage.Value,
                new PublishOptions { Headers = error.RawMessage.Headers },
                cancellationToken),
        };
        return tolerant;
    }

    public static void Feed(
        ActorSystem system, IGossipSubscriber subscriber, Action<OrderEvent> handle)
    {
        var shipping = system.ActorOf(Props.Create(() => new Shipping(handle)));
        TopicFeed.Attach<OrderEvent>(
            system, subscriber, "ordering/orders", shipping, new() { Name = "shipping" });
    }
}

public sealed class Shipping : ReceiveActor
{
    public Shipping(Action<OrderEvent> handle) => Receive<Message<OrderEvent>>(message =>
    {
        handle(message.Value);
        Sender.Tell(TopicFeed.Ack.Instance);
    });
}
