using Gossip.Actors;
using Gossip.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;

namespace RetailChain.Shop;

/// <summary>Files the receipt of a sale, and later reminds the customer to write a review.
/// </summary>
public sealed class AfterSales(ShopContext db, ShopSettings settings)
    : IMessageHandler<ReceiptIssued>, IMessageHandler<ReminderDue>
{
    public Task HandleAsync(Message<ReceiptIssued> message, CancellationToken cancellationToken) =>
        db.HandleOnceAsync("shop-receipts", message, async () =>
        {
            var (saleId, receiptId) = message.Value;
            if (await db.Sales.FindAsync([saleId], cancellationToken) is not { } sale)
            {
                return; // A replaced shop also gets the receipts of its predecessor.
            }

            sale.ReceiptId = receiptId;

            // Another purchase replaces the reminder that waits for this customer.
            db.Publish(
                FleetTopics.OwnSite,
                new ReminderDue(saleId),
                new() { Delay = settings.ReminderDelay, DelayKey = $"reminder/{sale.Customer}" });
        }, cancellationToken);

    public Task HandleAsync(Message<ReminderDue> message, CancellationToken cancellationToken) =>
        db.Sales.Where(sale => sale.Id == message.Value.SaleId).ExecuteUpdateAsync(
            set => set.SetProperty(sale => sale.RemindedAt, message.Time), cancellationToken);
}
