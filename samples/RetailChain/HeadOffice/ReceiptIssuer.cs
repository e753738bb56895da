using Gossip.Actors;
using Gossip.EntityFrameworkCore;

namespace RetailChain.HeadOffice;

/// <summary>Issues one receipt for each sale, however often the sale is delivered.</summary>
public sealed class ReceiptIssuer(OfficeContext db) : IMessageHandler<SaleRecorded>
{
    public Task HandleAsync(Message<SaleRecorded> message, CancellationToken cancellationToken) =>
        db.HandleOnceAsync("receipts", message, () =>
        {
            // The topic names the shop, so no shop can report a sale in the name of another.
            var shop = FleetTopics.SiteOf(message.Topic)!;
            var (saleId, customer, amount) = message.Value;
            var receipt = new Receipt(Guid.CreateVersion7(), shop, saleId, customer, amount);
            db.Receipts.Add(receipt);
            db.Publish(message.Topic, new ReceiptIssued(saleId, receipt.Id));
        }, cancellationToken);
}
