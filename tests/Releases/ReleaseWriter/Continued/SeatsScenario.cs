using System.Diagnostics;
using Gossip.Actors;
using static Gossip.Tests.Releases.ReleaseSeats;

namespace Gossip.Tests.Releases;

/// <summary>Writes the seats that <see cref="ReleaseSeats"/> describes, and kills the process.
/// </summary>
internal static class SeatsScenario
{
    public static async Task WriteAndDieAsync(string database)
    {
        // Message ids must still be recent when a test reads them.
        var seats = new ReleaseSeats(database, new(TimeSpan.FromHours(-1)))
        {
            Listen = HubScenario.Listen,
        };
        var first = await seats.StartAsync(Shop);
        await using (var second = await seats.StartAsync(Shop))
        {
            await PublishAsync(first, Orders, "in both seats");
            await ReleaseHub.ReadUntilAsync(second, Orders, "in both seats");
            await first.DisposeAsync();
            await WorkAloneAsync(second);
            await seats.AddBonusAsync(second, Orders, keepsState: true);
        }

        // This application does not join the orders, so it does not copy them.
        var billing = await seats.StartAsync(Billing);
        await PublishAsync(billing, Invoices, "first invoice");
        await seats.AddBonusAsync(billing, Invoices, keepsState: false);
        await PublishAsync(billing, Invoices, "last invoice");
        Process.GetCurrentProcess().Kill();
    }

    private static async Task WorkAloneAsync(GossipNode node)
    {
        await PublishAsync(node, Orders, "handled in seat 2");
        await HandleOrdersAsync(node);
        await PublishAsync(node, Orders, "only in seat 2");

        var read = await node.SubscribeAsync<string>(Orders, new() { Name = Printer })
            .FirstAsync(order => order.Value == "handled in seat 2");
        await read.AcknowledgeAsync();

        var prices = await node.OpenLatestAsync<string>(Prices);
        await prices.PutAsync("tea", "3.50");
        await prices.PutAsync("cursor", read.Cursor);
        await node.PublishAsync(
            Reminders, "pay", new() { Delay = TimeSpan.FromDays(1), MessageId = "reminder" });
    }
}
