using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Requests;

/// <summary>Who can ask, answer and read, in public topics, owned topics and fleets.</summary>
[Row("G39")]
[Slow]
public sealed class RequestAccessTests : IAsyncLifetime
{
    private readonly Cluster _cluster = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task The_hub_and_a_site_answer_each_other_and_no_other_site_takes_part()
    {
        var hub = await _cluster.StartHubAsync();
        await hub.EchoAsync(FleetTopics.AllSites, "hub");
        var oslo = await _cluster.EnrolAsync("oslo", hub);
        var bergen = await _cluster.EnrolAsync("bergen", hub);
        await oslo.EchoAsync(FleetTopics.OwnSite, "oslo");
        var requests = oslo.RequestTopicOf(FleetTopics.OwnSite);
        await bergen.JoinAsync(requests);

        for (var i = 0; i < 4; i++)
        {
            Assert.Equal("hub:up", await oslo.AskAsync(FleetTopics.OwnSite, "up"));
            Assert.Equal("oslo:down", await hub.AskAsync(FleetTopics.Site("oslo"), "down"));
        }

        Assert.Equal("hub:own", await bergen.AskAsync(FleetTopics.OwnSite, "own"));
        await bergen.SyncAsync(null);
        Assert.Empty(await bergen.ReadBodiesAsync(requests.Name));
        Assert.Equal([$"{oslo.Did}"], await hub.WaitForPeersOfAsync(requests.Name.Value));
    }

    [Fact]
    public async Task A_site_is_served_after_its_restart_and_when_it_is_invited_while_connected()
    {
        // This scope is for public topics, and must not keep requests from sites.
        var hub = await _cluster.StartHubAsync("hub", options =>
            WithOwnSecret(options) with { DefaultTopicScope = TopicScope.Cluster });
        await hub.EchoAsync(FleetTopics.AllSites, "hub");
        var site = await _cluster.EnrolAsync("oslo", hub);
        await site.AskAsync(FleetTopics.OwnSite, "first");
        var extra = await hub.CreateTopicAsync("extra");
        await hub.EchoAsync(extra, "extra");
        await _cluster.StopAsync(site);

        site = await _cluster.StartSiteAsync("oslo", hub);
        Assert.Equal("hub:again", await site.AskAsync(FleetTopics.OwnSite, "again"));
        await hub.ShareAsync(extra, site);

        Assert.Equal("extra:late", await site.AskAsync(extra, "late"));
    }

    [Fact]
    public async Task A_caller_learns_that_a_site_is_unknown_offline_or_removed()
    {
        var hub = await _cluster.StartHubAsync();
        var oslo = await _cluster.EnrolAsync("oslo", hub);
        await oslo.EchoAsync(FleetTopics.OwnSite, "oslo");
        await hub.Fleet.AddAsync("bergen", [FleetNodes.NewDid()]);
        await hub.AskAsync(FleetTopics.Site("oslo"), "x");

        var unknown = await hub.AskAsync(FleetTopics.Site("paris"), "x").FailureAsync();
        var offline =
            await hub.AskAsync(FleetTopics.Site("bergen"), "x", Asking.Brief).FailureAsync();
        await hub.Fleet.RemoveAsync("oslo");
        var removed = await hub.AskAsync(FleetTopics.Site("oslo"), "x").FailureAsync();

        Assert.Equal(
            ["site-unknown", "no-responder", "site-unknown"],
            [unknown.Code, offline.Code, removed.Code]);
        Assert.Contains("The site is not connected.", offline.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task In_an_owned_topic_only_writers_take_part()
    {
        var owner = await _cluster.StartAsync("owner", null);
        var writer = await _cluster.StartAsync("writer", null, owner);
        var reader = await _cluster.StartAsync("reader", null, owner);
        var topic = await owner.CreateTopicAsync("stock");
        await owner.ShareAsync(topic, writer);
        await owner.Policies.InviteAsync(new(topic), reader.Did, new() { Writes = false });
        await reader.JoinAsync(owner.GetTopic(new(topic)));
        await owner.PublishAsync(topic, "news");
        await reader.ReadTextsAsync(topic, 1);
        await reader.EchoAsync(topic, "reader");
        await owner.EchoAsync(topic, "owner");

        Assert.Equal("owner:x", await writer.AskAsync(topic, "x"));
        var refused = await reader.AskAsync(topic, "y", Asking.Brief).FailureAsync();

        Assert.Equal(GossipErrorCodes.WriteRefused, refused.Code);
        var requests = owner.RequestTopicOf(topic).Name;
        await reader.SyncAsync(null);
        Assert.DoesNotContain("owner:x", await reader.ReadBodiesAsync(requests));
        Assert.Equal([$"{writer.Did}"], await owner.WaitForPeersOfAsync(requests.Value));
    }

    [Fact]
    public async Task In_a_public_topic_a_stranger_neither_answers_nor_reads()
    {
        const string Topic = "stock";
        var node = await _cluster.StartAsync("member", WithOwnSecret);
        var stranger = await _cluster.StartAsync("stranger", WithOwnSecret, node);
        await stranger.EchoAsync(Topic, "stranger");
        await node.PublishAsync(Topic, "news", new() { Acks = Acks.Peers(1) });

        var missing = await node.AskAsync(Topic, "x", Asking.Brief).FailureAsync();
        await node.EchoAsync(Topic, "member");

        Assert.Equal("member:x", await node.AskAsync(Topic, "x"));
        Assert.Contains("No cluster member", missing.Message, StringComparison.Ordinal);
        await stranger.SyncAsync(null);
        Assert.Empty(await stranger.ReadBodiesAsync(node.RequestTopicOf(Topic).Name));
    }

    private static GossipOptions WithOwnSecret(GossipOptions options) => options with
    {
        MemberSecretFile = Path.Combine(options.DataDirectory!, "member.secret"),
    };
}
