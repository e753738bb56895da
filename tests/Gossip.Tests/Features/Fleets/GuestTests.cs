using System.Collections.Concurrent;
using System.Text.Json;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;
using static Gossip.Tests.Nodes.HubAndSites;

namespace Gossip.Tests.Fleets;

/// <summary>What a hub shares with its sites, on real nodes.</summary>
[Row("G29")]
[Slow]
public sealed class GuestTests
{
    private static readonly ConsumerGroupOptions AtOnce = new()
    {
        JoinTimeout = TimeSpan.Zero,
        LeaveTimeout = TimeSpan.Zero,
        WorkerTimeout = TimeSpan.FromSeconds(2),
    };

    [Fact]
    public async Task A_site_is_connected_only_while_a_policy_names_it()
    {
        await using var fleet = new HubAndSites();
        var hub = await fleet.StartHubAsync();
        var site = await fleet.StartSiteAsync("site");
        await RefusedAsync(site);
        var own = await fleet.CreateAsync("site/a", site.Did);
        var common = await fleet.CreateAsync("fleet", site.Did);
        await JoinedAsync(site, own);
        Assert.Empty(site.Status().PeerWarnings);

        await hub.Policies.RevokeAsync(own.Name, site.Did);
        await PublishAsync(hub, common, "still invited");
        await ExpectAsync(site, common, "still invited");
        await hub.Policies.RevokeAsync(common.Name, site.Did);

        await RefusedAsync(site);
        await UntilAsync(() => hub.Status().PeersConnected == 0, "the site is disconnected");
    }

    [Fact]
    public async Task A_site_gets_neither_public_topics_nor_another_site_by_its_reference()
    {
        await using var fleet = new HubAndSites();
        var hub = await fleet.StartHubAsync(o => o with { MemberSecretFile = null });
        var site = await fleet.StartSiteAsync("site", o => o with { MembersOnly = false });
        var other = await fleet.CreateAsync("site/b");
        await PublishAsync(hub, other, "for b");
        await Cluster.PublishAsync(hub, "for the hub");
        await Cluster.PublishAsync(site, "for the site");
        await site.JoinAsync(other);

        await JoinedAsync(site, await fleet.CreateAsync("site/a", site.Did));
        await Cluster.CompareAsync(site, 1);

        Assert.Empty(await ReadAsync(site, other));
        Assert.Equal(["for the site"], await Cluster.ReadAllAsync(site));
        Assert.Equal(["for the hub"], await Cluster.ReadAllAsync(hub));
    }

    [Fact]
    public async Task A_common_message_reaches_more_sites_than_a_default_mesh_has()
    {
        await using var fleet = new HubAndSites();
        var hub = await fleet.StartHubAsync();
        var common = await fleet.CreateAsync("fleet");
        var sites = new List<GossipNode>();
        while (sites.Count <= new GossipMeshOptions().DegreeMax)
        {
            sites.Add(await fleet.StartSiteAsync($"site-{sites.Count}"));
            await fleet.InviteReaderAsync(common, sites[^1].Did);
        }

        await Cluster.CompareAsync(hub, sites.Count);
        await PublishAsync(hub, common, "prices");

        Assert.Equal(sites.Count, (await hub.LanesAsync(common.Name)).Count(l => l.IsInMesh));
        await Task.WhenAll(sites.Select(site => ExpectAsync(site, common, "prices")));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Either_hub_node_handles_messages_while_the_other_is_down(int down)
    {
        await using var fleet = new HubAndSites();
        GossipNode[] hubs = [await fleet.StartHubAsync(), await fleet.StartHubAsync()];
        var site = await fleet.StartSiteAsync("site");
        var topic = await fleet.CreateAsync("site/a", site.Did);
        await Cluster.CompareAsync(site, 2);
        var handled = new ConcurrentDictionary<string, bool>();
        foreach (var hub in hubs)
        {
            await hub.Groups.JoinAsync<string>(
                topic.Name.Value, "sales",
                (message, _) => Task.FromResult(handled[message.Value] = true), AtOnce);
        }

        // A node that loses its member during the first catch-up rightly reports a problem.
        // That catch-up ends with a round, and these nodes begin none by themselves.
        await Cluster.UntilAsync(
            async () =>
            {
                await Task.WhenAll(hubs.Select(hub => hub.SyncAsync(null, default)));
                return hubs.All(hub => hub.Groups.List() is [{ Workers.Count: 2, Problems: [] }]);
            },
            () => JsonSerializer.Serialize(hubs.Select(hub => hub.Groups.List())));
        await fleet.Cluster.StopAsync(hubs[down]);
        await site.PublishManyAsync(topic.Name.Value, Enumerable.Range(0, 20).Select(n => $"{n}"));

        await UntilAsync(() => handled.Count == 20, "all messages are handled");
        Assert.Empty(Assert.Single(hubs[1 - down].Groups.List()).Problems);
        Assert.Empty(site.Groups.List());
    }

    [Fact]
    public async Task The_two_nodes_of_a_site_share_a_group_that_the_hub_does_not_see()
    {
        await using var fleet = new HubAndSites();
        var hub = await fleet.StartHubAsync();
        var secret = fleet.Cluster.DirectoryOf("site.secret");
        var one = await fleet.StartSiteAsync("one", o => o with { MemberSecretFile = secret });
        var two = await fleet.StartSiteAsync("two", o => o with { MemberSecretFile = secret });
        two.Discover(one.Address!);
        var topic = await fleet.CreateAsync("site/a", one.Did, two.Did);
        foreach (var node in new[] { one, two })
        {
            await JoinedAsync(node, topic);
            await node.Groups.JoinAsync(topic.Name.Value, "tills", AtOnce);
        }

        await UntilAsync(() => one.Groups.List() is [{ Workers.Count: 2 }], "two workers");
        await Cluster.CompareAsync(hub, 2);

        Assert.Empty(hub.Groups.List());
        Assert.Empty(one.Status().PeerWarnings);
    }

    [Fact]
    public async Task Neither_a_hub_nor_an_offline_site_waits_for_the_other_in_a_public_topic()
    {
        await using var fleet = new HubAndSites();
        var hub = await fleet.StartHubAsync();
        var site = await fleet.StartSiteAsync("site");
        await JoinedAsync(site, await fleet.CreateAsync("site/a", site.Did));
        var local = new TopicRef("local");

        foreach (var node in new[] { hub, site })
        {
            await node.JoinAsync(local);

            var status = (await node.TopicsAsync()).Single(topic => topic.Id == local.Id);
            Assert.Equal(TopicCondition.Current, status.Condition);
            await fleet.Cluster.StopAsync(node);
        }
    }

    [Fact]
    public async Task A_second_hub_node_with_another_secret_is_reported()
    {
        await using var fleet = new HubAndSites();
        await fleet.StartHubAsync();
        var other = fleet.Cluster.DirectoryOf("other.secret");
        var second = await fleet.StartHubAsync(o => o with { MemberSecretFile = other });

        await JoinedAsync(second, await fleet.CreateAsync("fleet"));

        Assert.NotEmpty(fleet.Log.With("Give both nodes the same member-secret-file"));
    }

    [Fact]
    public async Task A_site_that_rotated_its_key_while_connected_is_admitted_with_the_new_one()
    {
        await using var fleet = new HubAndSites(onDisk: true);
        var hub = await fleet.StartHubAsync();
        var site = await fleet.StartSiteAsync("site");
        var own = await fleet.CreateAsync("site/a", site.Did);
        var common = await fleet.CreateAsync("fleet");
        await fleet.InviteReaderAsync(common, site.Did);
        await JoinedAsync(site, own);
        await JoinedAsync(site, common);
        await Cluster.CompareAsync(site, 1);

        await site.RotateKeyAsync();
        await fleet.Cluster.StopAsync(site);
        var rotated = await fleet.StartSiteAsync("site");
        await PublishAsync(rotated, own, "sale");
        await PublishAsync(hub, common, "prices");

        Assert.NotEqual(site.Did, rotated.Did);
        await ExpectAsync(hub, own, "sale");
        await ExpectAsync(rotated, common, "prices");
    }

    private static Task RefusedAsync(GossipNode site) => UntilAsync(
        () => site.Status().PeerWarnings
            .Any(warning => warning.Contains("gossip fleet add", StringComparison.Ordinal)),
        "the site is told that it is not invited");
}
