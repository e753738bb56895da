using Gossip.Actors;

namespace OrderService.Orders;

public static class OrderMessages
{
    public static MessageTypes Types() => new MessageTypes().Add<OrderPlaced>("order-placed");
}
