using Gossip.Actors;
using Gossip.Host.Contracts;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;

namespace Gossip.Host.Tests.Commands;

/// <summary>Pausing the group of a service that has no HTTP API, through its database.</summary>
[Row("G58")]
[Slow]
public sealed class DatabasePauseTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [PostgresFact]
    public async Task A_stored_pause_stops_running_and_later_instances_until_it_is_resumed()
    {
        await using var shop = new ViewedService(await server.CreateDatabaseAsync())
        {
            Options = new() { RetryDelay = TimeSpan.FromHours(1) },
        };
        await shop.StartWorkerAsync();
        await shop.PublishAsync("first", "bad");
        await shop.WaitForGroupAsync(("failingMessages", 1), ("lag", 1));
        string[] group = ["orders", "billing"];
        Assert.Contains("no address for bad", await shop.RunAsync(["group", "failing", .. group]));
        Assert.DoesNotContain("no running worker", await shop.RunAsync("group", "list", "--json"));

        Assert.Contains("is stored", await shop.RunAsync(["group", "pause", .. group]));
        await UntilPausedAsync();
        await shop.PublishAsync("second");
        await shop.DisposeAsync();
        await shop.StartWorkerAsync();
        await UntilPausedAsync();
        Assert.Equal(["first"], shop.Handled);

        var (code, _, error) = await InProcess.RunAsync(
            ["group", "resume", .. group, "--worker", "a", "--database", shop.Database]);
        Assert.Equal(ExitCode.Refused, code);
        Assert.Contains("ask a running node", error);

        await shop.RunAsync(["group", "resume", .. group]);
        await shop.WaitForHandledAsync(2);
        Assert.Equal(["first", "second"], shop.Handled);

        Task UntilPausedAsync() => Cluster.UntilAsync(
            () => Task.FromResult(Find() is { IsPaused: true, Workers: [{ State: "paused" }] }),
            () => $"{Find()}");

        ConsumerGroupStatus? Find() => shop.First.Groups.Find("orders", "billing");
    }
}
