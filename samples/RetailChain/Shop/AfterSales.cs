using Gossip.Actors;
using Microsoft.EntityFrameworkCore;

namespace RetailChain.Shop;

/// <summary>
/// Files the receipt of a sale, and later reminds the customer to write a review. Both steps can be
/// repeated without harm, so they need no inbox.
/// </summary>
public sealed class AfterSales(ShopContext db, IGossipPublisher publisher, ShopSettings settings)
    : IMessageHandler<ReceiptIssued>, IMessageHandler<ReminderDue>
{
    public async Task HandleAsync(
        Message<ReceiptIssued> message, CancellationToken cancellationToken)
    {
        var (saleId, receiptId) = message.Value;
        await publisher.PublishAsync(
            FleetTopics.OwnSite,
            new ReminderDue(saleId),
            new() { Delay = settings.ReminderDelay, MessageId = $"reminder/{saleId}" },
            cancellationToken);
        await db.Sales.Where(sale => sale.Id == saleId).ExecuteUpdateAsync(
            set => set.SetProperty(sale => sale.ReceiptId, receiptId), cancellationToken);
    }

    public Task HandleAsync(Message<ReminderDue> message, CancellationToken cancellationToken) =>
        db.Sales.Where(sale => sale.Id == message.Value.SaleId).ExecuteUpdateAsync(
            set => set.SetProperty(sale => sale.RemindedAt, message.Time), cancellationToken);
}
