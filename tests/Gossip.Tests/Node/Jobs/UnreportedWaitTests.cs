using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Tests.Groups;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Tests.Jobs;

[Row("G33")]
[Slow]
public sealed class UnreportedWaitTests
{
    private const string NewTopic = "fleet/new@hub";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public async Task Latest_values_of_a_topic_that_the_hub_has_not_sent_fail_as_a_publish_does()
    {
        await using var cluster = new Cluster();
        var hub = await cluster.StartHubAsync();
        using var host = await StartSiteAsync(hub, TimeSpan.FromMilliseconds(1));
        var site = host.Services.GetRequiredService<GossipNode>();
        var values = host.Services.GetRequiredService<ILatestValues<string>>();

        await AssertMissingAsync(values.GetAsync("k").AsTask());
        await hub.Fleet.AddAsync("oslo", [$"{site.Did}"]);
        await AssertMissingAsync(values.PutAsync("k", "v"));
        await AssertMissingAsync(site.CancelDelayedAsync(NewTopic, "id"));
        await UntilAwaitedAsync(true);
        var watching = values.WatchAsync().FirstAsync().AsTask();

        await (await hub.OpenLatestAsync<string>(NewTopic)).PutAsync("k", "from the hub");

        Assert.Equal("k", (await watching.WaitAsync(Patience)).Key);
        Assert.Equal("from the hub", (await values.GetAsync("k"))!.Value);
        await UntilAwaitedAsync(false);
        await host.StopAsync();

        Task UntilAwaitedAsync(bool isAwaited) => GroupRig.UntilAsync(
            () => isAwaited == site.TopicWarnings().Any(
                warning => warning.Contains($"not received the topic '{NewTopic}'")),
            () => string.Join(' ', site.TopicWarnings()));
    }

    [Fact]
    public async Task A_read_still_waits_for_a_topic_that_arrives_in_time()
    {
        await using var cluster = new Cluster();
        var hub = await cluster.StartHubAsync();
        await hub.OpenLatestAsync<string>(NewTopic);
        using var host = await StartSiteAsync(hub, Hour);

        var reading = host.Services.GetRequiredService<ILatestValues<string>>().GetAsync("k");
        await hub.Fleet.AddAsync("oslo", [$"{host.Services.GetRequiredService<GossipNode>().Did}"]);

        Assert.Null(await reading.AsTask().WaitAsync(Patience));
        await host.StopAsync();
    }

    [Fact]
    public async Task A_topic_has_not_caught_up_after_a_crash_directly_after_its_join()
    {
        using var directory = new TestDirectory();
        await using var store = await SqliteStore.OpenAsync(directory.Path, default);
        await using var cluster = new Cluster
        {
            Tune = (_, options) => options with
            {
                Topics = [],
                Bootstrap = [Ports.FindAddress()],
                Times = options.Times with { CatchUpTimeout = Hour },
            },
        };
        var node = await cluster.StartAsync("a", null, new CrashingAfterJoin(store));
        await Assert.ThrowsAsync<GossipException>(() => node.JoinAsync(Cluster.Topic));
        await cluster.KillAsync(node);

        node = await cluster.StartAsync("a", null, store);

        Assert.Equal(TopicCondition.CatchingUp, (await Cluster.StatusAsync(node)).Condition);
    }

    private static async Task AssertMissingAsync(Task call) => Assert.Equal(
        GossipErrorCodes.PolicyMissing,
        (await Assert.ThrowsAsync<GossipException>(() => call.WaitAsync(Patience))).Code);

    private static async Task<IHost> StartSiteAsync(GossipNode hub, TimeSpan catchUpTimeout)
    {
        var builder = new HostApplicationBuilder(
            new HostApplicationBuilderSettings { DisableDefaults = true });
        var options = FleetNodes.SiteOptions(hub);
        var times = options.Times with { CatchUpTimeout = catchUpTimeout };
        builder.Services.AddGossip(options with { Times = times }).AddLatest<string>(NewTopic);
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    /// <summary>Nothing that the node would do after the commit of a join takes place.</summary>
    private sealed class CrashingAfterJoin(IEntryStore store) : DelegatingStore(store)
    {
        public override async Task JoinAsync(
            TopicRef topic, TopicCommit? first, CancellationToken stop)
        {
            await base.JoinAsync(topic, first, stop);
            throw new StoreException(StoreFault.Io, "The process was killed.");
        }
    }
}
