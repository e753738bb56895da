using Gossip.Actors;
using Gossip.Actors.Node.Frame.Facts;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Memory;

/// <summary>Memory topics between a hub and its sites.</summary>
[Row("G38")]
[Slow]
public sealed class MemoryFleetTests : IAsyncLifetime
{
    private const string Common = "memory:fleet/prices@hub";
    private const string OwnSite = "memory:site@hub";

    private static readonly GossipFleetOptions WithMemory = new() { SiteMemoryTopics = true };

    private readonly Cluster _cluster = new()
    {
        Tune = (_, options) => options with
        {
            Retention = options.Retention with { MemoryKeep = TimeSpan.FromHours(1) },
            Times = options.Times with { CatchUpTimeout = TimeSpan.FromMinutes(2) },
        },
    };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Present_and_later_sites_read_a_common_memory_topic()
    {
        var hub = await _cluster.StartHubAsync();
        var oslo = await _cluster.EnrolAsync("oslo", hub);
        await hub.DeclareLimitsAsync(new(Common) { Keep = TimeSpan.FromHours(1) });

        await hub.PublishAsync(Common, "4.20");
        var bergen = await _cluster.EnrolAsync("bergen", hub);

        Assert.Equal(["4.20"], await oslo.ReadTextsAsync(Common, 1));
        Assert.Equal(["4.20"], await bergen.ReadTextsAsync(Common, 1));
        var refused = await Assert.ThrowsAsync<GossipException>(
            () => oslo.PublishAsync(Common, "0"));
        Assert.Equal("write-refused", refused.Code);
    }

    [Fact]
    public async Task Each_pattern_reads_only_its_kind_of_site_topic()
    {
        var hub = await _cluster.StartHubAsync(WithMemory);
        var site = await _cluster.EnrolAsync("oslo", hub);
        await site.WaitForCatchUpAsync(OwnSite);

        await site.PublishAsync(OwnSite, "21.5", new() { Acks = Acks.Peers(1) });
        await site.PublishAsync(FleetTopics.OwnSite, "sale", new() { Acks = Acks.Peers(1) });

        var reading = await hub
            .SubscribeAsync<string>("memory:site/*@hub", new() { Start = StartAt.Beginning })
            .FirstAsync();
        Assert.Equal(("oslo", "21.5"), (FleetTopics.SiteOf(reading.Topic), reading.Value));
        Assert.Equal(["sale"], await hub.ReadTextsAsync("*@hub", 1));
        Assert.All(
            ["*@hub", $"*@{hub.Did}", "mem*@hub"],
            pattern => Assert.False(hub.PatternOf(pattern)!.Matches(new(reading.Topic))));
        Assert.Equal("oslo", Assert.Single(await hub.Fleet.ListAsync()).Name);
    }

    [Fact]
    public async Task A_site_gets_its_memory_topic_later_and_loses_it_when_it_is_removed()
    {
        string[] nodes = [FleetNodes.NewDid()];
        var hub = await _cluster.StartHubAsync();
        await hub.Fleet.AddAsync("oslo", nodes);
        var missing = await Assert.ThrowsAsync<GossipException>(
            () => hub.PublishAsync("memory:site/oslo@hub", "x"));
        Assert.Contains("fleet.site-memory-topics", missing.Message, StringComparison.Ordinal);
        await _cluster.StopAsync(hub);

        hub = await _cluster.StartHubAsync(WithMemory);
        Assert.True(await hub.Fleet.AddAsync("oslo", nodes));
        Assert.False(await hub.Fleet.AddAsync("oslo", nodes));
        await hub.PublishAsync(Common, "4.20");
        Assert.Equal([1, 1], await CountMembersAsync(hub));
        await _cluster.StopAsync(hub);

        hub = await _cluster.StartHubAsync();
        await hub.Fleet.RemoveAsync("oslo");
        Assert.Equal([0, 0], await CountMembersAsync(hub));
    }

    [Fact]
    public async Task Removing_a_site_revokes_a_node_that_only_its_memory_topic_names()
    {
        string[] nodes = [FleetNodes.NewDid(), FleetNodes.NewDid()];
        var hub = await _cluster.StartHubAsync(WithMemory);
        await hub.Fleet.AddAsync("oslo", nodes);
        await hub.Policies.RevokeAsync(TopicName.Of("site/oslo", hub.Did), Did.Parse(nodes[0]));

        await hub.Fleet.RemoveAsync("oslo");

        Assert.Equal([0], await CountMembersAsync(hub));
    }

    [Fact]
    public async Task A_name_that_does_not_fit_the_label_changes_nothing()
    {
        var hub = await _cluster.StartHubAsync(WithMemory);

        var refused = await Assert.ThrowsAsync<GossipException>(
            () => hub.Fleet.AddAsync(new string('s', 53), [FleetNodes.NewDid()]));

        Assert.Equal("site-invalid", refused.Code);
        Assert.Empty(await hub.Fleet.ListAsync());
        Assert.True(await hub.Fleet.AddAsync(new string('s', 52), [FleetNodes.NewDid()]));
    }

    [Fact]
    public void A_topic_that_was_founded_twice_stays_in_memory_under_its_aliases()
    {
        var name = TopicName.Of("memory:site/oslo", Did.Parse(FleetNodes.NewDid()));
        var first = new TopicRef(TopicId.OfPublic(new("first")), name);
        var second = new TopicRef(TopicId.OfPublic(new("second")), name);

        var returned = TopicAliases.ForReturned(first, second);
        var replaced = TopicAliases.ForReplaced(second, first);

        Assert.True(returned.Name.IsInMemory && TopicAliases.IsReturned(returned.Name));
        Assert.True(replaced.Name.IsInMemory && TopicAliases.IsReplaced(replaced.Name));
        Assert.Equal(second, TopicAliases.FindPartner(returned, [second]));
    }

    private static async Task<IEnumerable<int>> CountMembersAsync(GossipNode hub) =>
        from topic in await hub.TopicsAsync()
        where topic.Name.IsInMemory
        select topic.Policy!.Members.Count(member => member.Did != hub.Did);
}
