namespace OrderService.Orders;

/// <summary>A message of the topic "orders".</summary>
public abstract record OrderEvent(string OrderId);

public sealed record OrderPlaced(string OrderId, string Customer, decimal Amount)
    : OrderEvent(OrderId);

public sealed record OrderCancelled(string OrderId, decimal Amount) : OrderEvent(OrderId);
