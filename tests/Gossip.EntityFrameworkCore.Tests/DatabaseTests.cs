using System.Text.RegularExpressions;
using Gossip.Actors;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>What the tests with real databases and nodes share.</summary>
public abstract class DatabaseTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    /// <summary>With these options, only a commit can wake the relay.</summary>
    internal static readonly DbOutboxOptions NoPolling =
        new() { PollInterval = TimeSpan.FromDays(1) };

    internal static readonly DbOutboxOptions FastPolling =
        new() { PollInterval = TimeSpan.FromMilliseconds(50) };

    internal static readonly PublishOptions SameKey = new() { PartitionKey = "key" };

    /// <summary>Checks all texts in the topic of orders, by publishing a last one.</summary>
    internal static async Task AssertPublishedAsync(ShopInstance app, params string[] expected)
    {
        await app.ReadAsync<string>(expected.Length);
        await app.Node.PublishAsync("orders", "end");
        var messages = await app.ReadAsync<string>(expected.Length + 1);
        Assert.Equal([.. expected, "end"], messages.Select(message => message.Value));
    }

    internal static Task WaitForHealthAsync(ShopInstance app, string pattern)
    {
        var last = "";
        return Cluster.UntilAsync(
            async () =>
            {
                var report = await app.Services.GetRequiredService<HealthCheckService>()
                    .CheckHealthAsync(check => check.Name == "gossip-outbox-ShopContext");
                last = $"{report.Status}: {report.Entries.Single().Value.Description}";
                return Regex.IsMatch(last, pattern);
            },
            () => last);
    }

    internal static async Task WaitForBlockedStatementAsync(Shop shop) => await Cluster.UntilAsync(
        async () => await PostgresServer.QueryAsync(
            shop.Connection, "SELECT 1 FROM pg_locks WHERE NOT granted") is not null,
        () => "No statement waits for a lock.");

    internal Task<Shop> CreateShopAsync(Provider provider) =>
        Shop.CreateAsync(provider == Provider.Postgres ? server : null);
}
