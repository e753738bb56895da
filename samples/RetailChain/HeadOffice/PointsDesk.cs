using Gossip.Actors;
using Microsoft.EntityFrameworkCore;

namespace RetailChain.HeadOffice;

/// <summary>Tells a shop a customer's loyalty points: one for each purchase in any shop.</summary>
public sealed class PointsDesk(OfficeContext db, IGossipPublisher publisher)
    : IMessageHandler<PointsRequest>
{
    public async Task HandleAsync(
        Message<PointsRequest> message, CancellationToken cancellationToken)
    {
        var points = await db.Receipts.CountAsync(
            receipt => receipt.Customer == message.Value.Customer, cancellationToken);
        await publisher.ReplyAsync(message, new PointsReply(points), cancellationToken);
    }
}
