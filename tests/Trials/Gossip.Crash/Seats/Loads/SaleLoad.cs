using System.Collections.Concurrent;
using static Gossip.Crash.SeatLayout;

namespace Gossip.Crash;

/// <summary>Sends sales through the shop's outbox, and the inbox and outbox of billing.</summary>
internal sealed class SaleLoad(SeatRig rig, Random seeds) : SeatLoad(rig, seeds)
{
    /// <summary>Includes the calls that failed, because they can have committed too.</summary>
    private readonly ConcurrentDictionary<long, SeatCall> _calls = [];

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
            var hasRow = committed.Contains(sale);
            Checks.JudgeUnlessLost(
                SeatCheck.Inbox, count == 1 && hasRow, IsExplainedByLoss(sale, hasRow, count),
                $"sale {sale} has {count} invoices and {(hasRow ? 1 : 0)} rows");
        }
    }

    /// <summary>
    /// A failover loses a sale together with its row in the outbox, although billing may still have
    /// the message in its memory. A restore keeps the sale, and loses the published message.
    /// </summary>
    private bool IsExplainedByLoss(long sale, bool hasRow, int invoices) =>
        _calls.TryGetValue(sale, out var call) && Rig.Timeline.FindLoss(call) switch
        {
            Disturbance.LostInFailover => !hasRow && invoices <= 1,
            Disturbance.LostInRestore => hasRow && invoices == 0,
            _ => false,
        };

    private Task<long[]> ReadRowsAsync(string service) =>
        Rig.QueryAsync<long[]>($"SELECT ARRAY(SELECT \"Number\" FROM {service}.records)", service);

    private async Task SellAsync(Random random)
    {
        var (number, began) = (Ledger.NextNumber(), SeatClock.Now);
        var isAcknowledged = await TryAsync(Shop, $"save {Sales} {number}", random);
        _calls[number] = SeatCall.Since(began);
        if (isAcknowledged)
        {
            Ledger.Owe(Sales, number, began);
            Ledger.Owe(Invoices, number, began);
        }
    }
}
