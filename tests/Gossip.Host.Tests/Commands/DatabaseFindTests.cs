using Gossip.Actors;
using Gossip.Tests;
using Gossip.Tests.Storage;

namespace Gossip.Host.Tests.Commands;

[Row("G58")]
[Slow]
public sealed class DatabaseFindTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [PostgresFact]
    public async Task A_key_is_found_in_the_database_of_a_stopped_service_without_a_write()
    {
        await using var shop = new ViewedService(await server.CreateDatabaseAsync());
        await shop.StartWorkerAsync();
        await shop.PublishAsync("good-1", "bad-1");
        var later = new PublishOptions
        {
            PartitionKey = "bad-1",
            Delay = TimeSpan.FromDays(1),
            DelayKey = "reminder",
        };
        await shop.First.PublishAsync("orders", "pay", later);
        await shop.First.Groups.ResetAsync("orders", "audit", StartAt.Beginning);
        await shop.First.Groups.WaitUntilIdleAsync("orders", "billing");
        await shop.DisposeAsync();
        var before = await shop.DescribeRowsAsync();

        var story = await shop.RunAsync("find", "bad-1");
        var found = await shop.RunAsync("find", "--text", "GOOD");

        Assert.Matches(
            "(?s)audit: waiting\n  group billing: dead letter.*no address.* reminder", story);
        Assert.Matches("(?s)data: good-1.*billing: finished", found);
        Assert.Equal(before, await shop.DescribeRowsAsync());
    }
}
