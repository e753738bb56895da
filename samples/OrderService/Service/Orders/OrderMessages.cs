using Gossip.Actors;

namespace OrderService.Orders;

/// <summary>The message types of the service and of its tests.</summary>
public static class OrderMessages
{
    /// <summary>The names are stored with the messages, so they must never change.</summary>
    public static MessageTypes Types() => new MessageTypes()
        .Add<OrderPlaced>("order-placed")
        .Add<OrderCancelled>("order-cancelled");
}
