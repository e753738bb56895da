using Gossip.Actors;
using Gossip.Host.Tests.Lifecycle.Instances;
using Gossip.Tests;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Host.Tests.Lifecycle;

[Slow]
[Row("G52")]
public sealed class EarlyIdleWaitTests
{
    [Theory]
    [InlineData(HostKind.AddGossip)]
    [InlineData(HostKind.AkkaHosting)]
    public async Task A_node_is_not_idle_until_its_host_has_started_the_consumers(HostKind host)
    {
        using var site = new Site(database: null);
        var cell = new Cell(host, Ending.Stop, Registration.NodeLast, StoreKind.Disk);
        await using var instance = new HostedInstance(cell, site);
        var node = instance.Services.GetRequiredService<GossipNode>();
        await node.PublishAsync(Work.OrderTopic, "early");

        var timeout = await Assert.ThrowsAsync<TimeoutException>(
            () => node.WaitUntilIdleAsync(TimeSpan.FromMilliseconds(100)));
        Assert.EndsWith(
            "The host has not started its consumers.", timeout.Message, StringComparison.Ordinal);

        var idle = node.WaitUntilIdleAsync(Site.Deadline);
        await instance.StartAsync();
        await idle;
        Assert.Equal(["early"], instance.Work.FinishedOrders);
    }
}
