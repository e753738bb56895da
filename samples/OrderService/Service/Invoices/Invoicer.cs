using Gossip.Actors;
using OrderService.Orders;

namespace OrderService.Invoices;

/// <summary>
/// The handler of a consumer group: each order goes to only one of the instances. It can arrive
/// again after a crash or a partition, so the write is idempotent.
/// </summary>
public sealed class Invoicer(InvoiceTable invoices, ClusterSettings cluster)
    : IMessageHandler<OrderPlaced>
{
    public Task HandleAsync(Message<OrderPlaced> message, CancellationToken cancellationToken) =>
        invoices.AddIfAbsentAsync(
            new(message.Value.OrderId, message.Value.Amount, cluster.Instance), cancellationToken);
}
