using Gossip.Actors.Hosting;

namespace RetailChain;

public sealed record Price(decimal Amount);

public sealed record SaleRecorded(Guid SaleId, string Customer, decimal Amount);

public sealed record ReceiptIssued(Guid SaleId, Guid ReceiptId);

public sealed record ReminderDue(Guid SaleId);

public sealed record PointsRequest(string Customer);

public sealed record PointsReply(int Points);

public static class Messages
{
    /// <summary>The set in which each shop has the last sale of each product.</summary>
    public const string LastSales = "last-sales";

    /// <summary>Both applications must know each type by the same name.</summary>
    public static GossipBuilder AddRetailMessages(this GossipBuilder gossip) => gossip
        .AddMessage<Price>("price")
        .AddMessage<SaleRecorded>("sale-recorded")
        .AddMessage<ReceiptIssued>("receipt-issued")
        .AddMessage<ReminderDue>("reminder-due")
        .AddMessage<PointsRequest>("points-request")
        .AddMessage<PointsReply>("points-reply")
        .AddMessage<FileManifest>("file-manifest");
}
