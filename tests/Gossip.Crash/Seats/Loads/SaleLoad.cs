using static Gossip.Crash.SeatLayout;

namespace Gossip.Crash;

/// <summary>Sends sales through the shop's outbox, and the inbox and outbox of billing.</summary>
internal sealed class SaleLoad(SeatRig rig, Random seeds) : SeatLoad(rig, seeds)
{
    public override Task RunAsync(CancellationToken end) => RepeatAsync(1, SellAsync, end);

    public override async Task JudgeAsync()
    {
        // Billing is read first, because a sale of unknown outcome may still be on its way.
        var invoices = (await ReadRowsAsync(Billing))
            .CountBy(number => number).ToDictionary();
        var committed = (await ReadRowsAsync(Shop)).ToHashSet();
        var acknowledged = Ledger.Owed.Where(owed => owed.Topic == Sales).Select(o => o.Number);
        var handled = Ledger.Handled.Where(each => each.Topic == Sales).Select(h => h.Number);
        foreach (var sale in acknowledged.Union(handled.Where(invoices.ContainsKey)))
        {
            var count = invoices.GetValueOrDefault(sale);
            Checks.Judge(
                SeatCheck.Inbox, count == 1 && committed.Contains(sale),
                $"sale {sale} has {count} invoices and {(committed.Contains(sale) ? 1 : 0)} rows");
        }
    }

    private Task<long[]> ReadRowsAsync(string service) =>
        Rig.QueryAsync<long[]>($"SELECT ARRAY(SELECT \"Number\" FROM {service}.records)");

    private async Task SellAsync(Random random)
    {
        var number = Ledger.NextNumber();
        if (await TryAsync(Shop, $"save {Sales} {number}", random))
        {
            Ledger.Owe(Sales, number);
            Ledger.Owe(Invoices, number);
        }
    }
}
