using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore.Trials;

/// <summary>What the database holds after a <see cref="KillTrial"/>.</summary>
internal sealed record KillReport(
    int Kills, int Orders, int Rollbacks, int RepeatsIgnored, int OrdersWithoutOneInvoice,
    int OrdersWithoutOneLetter, int InvoicesWithoutOrder, int CustomersOutOfOrder)
{
    public bool HasPassed => Orders > 0 && OrdersWithoutOneInvoice == 0
        && OrdersWithoutOneLetter == 0 && InvoicesWithoutOrder == 0 && CustomersOutOfOrder == 0;

    public static async Task<KillReport> ReadAsync(
        Shop shop, int kills, List<InstanceProcess> instances)
    {
        await using var db = shop.Open();
        var orders = await db.Orders.OrderBy(order => order.Number).ToListAsync();
        var invoices = (await db.Invoices.ToListAsync()).ToLookup(i => i.OrderId, i => i.Id);
        var letters = (await db.Letters.ToListAsync()).ToLookup(letter => letter.OrderId);
        return new(
            kills,
            orders.Count,
            instances.Sum(instance => instance.CountOf("rollback")),
            instances.Sum(instance => instance.CountOf("repeat")),
            orders.Count(order => invoices[order.Id].Count() != 1),
            orders.Count(order => letters[order.Id].Count() != 1),
            invoices.Select(invoice => invoice.Key).Except(orders.Select(o => o.Id)).Count(),
            orders.GroupBy(order => order.Customer, order => invoices[order.Id].FirstOrDefault())
                .Count(ids => !ids.SequenceEqual(ids.Order())));
    }
}
