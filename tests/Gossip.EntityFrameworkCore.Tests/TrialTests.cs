using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests;
using Gossip.Tests.Storage;

namespace Gossip.EntityFrameworkCore.Tests;

[Slow]
[Row("G28")]
public sealed class TrialTests(PostgresServer server) : DatabaseTests(server)
{
    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task Every_order_has_one_invoice_after_a_kill_an_outage_and_a_partition(
        Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var report = await KillTrial.RunAsync(shop, kills: 1);
        Assert.True(report.HasPassed, $"{report}");
    }
}
