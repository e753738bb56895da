using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;
using static Gossip.Tests.Nodes.FleetNodes;

namespace Gossip.Tests.Fleets;

/// <summary>Adding, replacing and removing the nodes of a hub and its sites.</summary>
[Row("G29")]
[Slow]
public sealed class SiteEnrolmentTests : IAsyncLifetime
{
    private readonly Cluster _cluster = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Adding_a_site_completes_an_interrupted_run_and_then_changes_nothing()
    {
        var second = Did.Parse(NewDid());
        var oslo = Did.Parse(NewDid());
        var hub = await _cluster.StartHubAsync(new() { SecondHub = second });
        var begun = await hub.Policies.CreateAsync("site/oslo", new());
        await hub.Policies.AppointAsync(begun.Name, second, PolicyRole.Successor);

        var changed = await Task.WhenAll(
            Enumerable.Range(0, 3).Select(_ => hub.Fleet.AddAsync("oslo", [$"{oslo}"])));

        Assert.Equal([true, false, false], changed);
        Assert.Equal(["fleet reader", "site/oslo writer"], await RightsAsync(hub, oslo));
        Assert.Equal(
            ["fleet writer", "fleet successor", "site/oslo writer", "site/oslo successor"],
            await RightsAsync(hub, second));
        Assert.Equal([$"{oslo}"], Assert.Single(await hub.Fleet.ListAsync()).Nodes);
    }

    [Fact]
    public async Task A_further_common_topic_is_for_present_and_later_sites_until_their_removal()
    {
        var hub = await _cluster.StartHubAsync();
        var oslo = await _cluster.EnrolAsync("oslo", hub);

        await hub.PublishAsync("fleet/files@hub", "catalogue");
        var bergen = await _cluster.EnrolAsync("bergen", hub);

        Assert.Equal(["catalogue"], await oslo.ReadTextsAsync("fleet/files@hub", 1));
        Assert.Equal(["catalogue"], await bergen.ReadTextsAsync("fleet/files@hub", 1));
        await hub.Fleet.RemoveAsync("oslo");
        Assert.Empty(await RightsAsync(hub, oslo.Did));
    }

    [Fact]
    public async Task A_list_with_an_invalid_site_changes_nothing()
    {
        var hub = await _cluster.StartHubAsync();
        var taken = NewDid();
        await hub.Fleet.AddAsync("oslo", [taken]);
        var good = new FleetSite("bergen", [NewDid()]);
        FleetSite[] invalid =
        [
            new("", [NewDid()]), new("a/b", [NewDid()]), new(new('a', 60), [NewDid()]),
            new("a", []), new("a", ["did:key:z1"]), new("a", [taken]), new("a", good.Nodes),
            new("a", [$"{hub.Did}"]), new("bergen", [NewDid()]),
        ];

        foreach (var site in invalid)
        {
            Assert.Equal("site-invalid", await CodeAsync(() => hub.Fleet.AddAsync([good, site])));
        }

        Assert.Equal("site-unknown", await CodeAsync(() => hub.Fleet.RemoveAsync("bergen")));
        Assert.Equal(
            "member-unknown",
            await CodeAsync(() => hub.Fleet.RemoveAsync("oslo", [taken, NewDid()])));
        Assert.Equal([taken], Assert.Single(await hub.Fleet.ListAsync()).Nodes);
    }

    [Fact]
    public async Task A_replacement_node_gets_the_history_and_a_removed_site_leaves_its_messages()
    {
        var hub = await _cluster.StartHubAsync();
        var old = await _cluster.EnrolAsync("oslo", hub);
        await old.PublishAsync(FleetTopics.OwnSite, "before");
        await hub.ReadTextsAsync(FleetTopics.Site("oslo"), 1);

        var next = await _cluster.StartSiteAsync("next", hub);
        await hub.Fleet.AddAsync("oslo", [$"{next.Did}"]);
        Assert.Equal(1, await hub.Fleet.RemoveAsync("oslo", [$"{old.Did}"]));

        Assert.Empty(await RightsAsync(hub, old.Did));
        Assert.Equal(["before"], await next.ReadTextsAsync(FleetTopics.OwnSite, 1));
        await next.PublishAsync(FleetTopics.OwnSite, "after");
        await hub.ReadTextsAsync(FleetTopics.Site("oslo"), 2);
        Assert.Equal(1, await hub.Fleet.RemoveAsync("oslo"));
        Assert.Equal(0, await hub.Fleet.RemoveAsync("oslo"));
        Assert.Equal(SiteState.Removed, Assert.Single(await hub.Fleet.ListAsync()).State);
        Assert.Equal(["before", "after"], await hub.ReadTextsAsync(FleetTopics.Site("oslo"), 2));
    }

    [Fact]
    public async Task The_second_hub_node_serves_the_sites_and_adds_some_only_after_a_take_over()
    {
        var first = await _cluster.StartHubAsync();
        await _cluster.StopAsync(first);
        var second = await _cluster.StartHubAsync(
            "second", o => o with { JoinOffersFrom = [first.Did], Members = [first.Did] });
        Assert.Equal("policy-refused", await CodeAsync(AddOnSecondAsync));
        first = await _cluster.StartHubAsync("hub", o => o with
        {
            Bootstrap = [second.Address!],
            Members = [second.Did],
            Fleet = new() { SecondHub = second.Did },
        });
        var oslo = await _cluster.EnrolAsync("oslo", first, second);
        await first.PublishAsync(FleetTopics.Common, "old");
        await oslo.ReadTextsAsync(FleetTopics.Common, 1);
        await second.ReadTextsAsync(FleetTopics.Common, 1);
        await second.WaitForSiteAsync("oslo", site => site.Lag == 0);
        Assert.Equal("policy-refused", await CodeAsync(AddOnSecondAsync));

        await _cluster.KillAsync(first);
        Assert.Equal(2, await second.Fleet.TakeOverAsync());
        var bergen = await _cluster.EnrolAsync("bergen", second, first);
        await second.PublishAsync(FleetTopics.Common, "new");

        foreach (var site in new[] { oslo, bergen })
        {
            Assert.Equal(["old", "new"], await site.ReadTextsAsync(FleetTopics.Common, 2));
            await site.PublishAsync(FleetTopics.OwnSite, "sale");
        }

        Assert.Equal(["sale", "sale"], await second.ReadTextsAsync(FleetTopics.AllSites, 2));
        Assert.Equal(1, await second.Fleet.RemoveAsync("oslo"));

        Task AddOnSecondAsync() => second.Fleet.AddAsync("early", [NewDid()]);
    }

    [Fact]
    public async Task A_hub_keeps_its_sites_after_a_rotation_of_its_key()
    {
        var hub = await _cluster.StartHubAsync();
        var oslo = NewDid();
        await hub.Fleet.AddAsync("oslo", [oslo]);
        await hub.RotateKeyAsync(default);
        await _cluster.StopAsync(hub);

        hub = await _cluster.StartHubAsync();

        Assert.False(await hub.Fleet.AddAsync("oslo", [oslo]));
        Assert.Equal([oslo], Assert.Single(await hub.Fleet.ListAsync()).Nodes);
        await hub.PublishAsync(FleetTopics.Site("oslo"), "hello");
        Assert.Equal(["hello"], await hub.ReadTextsAsync(FleetTopics.AllSites, 1));
    }

    [Theory]
    [InlineData("fleet@hub", true)]
    [InlineData("fleet@hub", false)]
    [InlineData("site@hub", true)]
    [InlineData("site@hub", false)]
    public async Task Removing_a_node_revokes_a_key_that_it_rotated_in_only_one_topic(
        string leftTopic, bool namesNode)
    {
        var hub = await _cluster.StartHubAsync();
        var oslo = await _cluster.EnrolAsync("oslo", hub);
        var bergen = Did.Parse(NewDid());
        await hub.Fleet.AddAsync("bergen", [$"{bergen}"]);
        await oslo.WaitForCatchUpAsync(FleetTopics.Common);
        await oslo.LeaveTopicAsync(leftTopic, force: true);
        var rotated = await RotateAsync(oslo, hub, rights: 1);
        var listed = await hub.WaitForSiteAsync("oslo", _ => true);

        Assert.Equal(
            1,
            await (namesNode
                ? hub.Fleet.RemoveAsync("oslo", listed.Nodes)
                : hub.Fleet.RemoveAsync("oslo")));

        Assert.Empty(await RightsAsync(hub, oslo.Did));
        Assert.Empty(await RightsAsync(hub, rotated));
        Assert.Equal(["fleet reader", "site/bergen writer"], await RightsAsync(hub, bergen));
    }

    [Fact]
    public async Task Adding_a_site_again_does_not_invite_the_key_that_it_has_rotated()
    {
        var hub = await _cluster.StartHubAsync();
        var oslo = await _cluster.EnrolAsync("oslo", hub);
        await oslo.WaitForCatchUpAsync(FleetTopics.Common);
        var rotated = await RotateAsync(oslo, hub, rights: 2);

        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => hub.Fleet.AddAsync("oslo", [$"{oslo.Did}"]));

        Assert.Contains($"was rotated to {rotated}", refusal.Message);
        Assert.Empty(await RightsAsync(hub, oslo.Did));
        Assert.False(await hub.Fleet.AddAsync("oslo", [$"{rotated}"]));
    }

    [Fact]
    public async Task A_rotated_key_is_still_refused_after_its_site_was_removed()
    {
        var hub = await _cluster.StartHubAsync();
        var oslo = await _cluster.EnrolAsync("oslo", hub);
        await oslo.WaitForCatchUpAsync(FleetTopics.Common);
        var rotated = await RotateAsync(oslo, hub, rights: 2);
        await hub.Fleet.RemoveAsync("oslo");

        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => hub.Fleet.AddAsync("oslo", [$"{oslo.Did}"]));

        Assert.StartsWith($"The site 'oslo' cannot have the key {oslo.Did}", refusal.Message);
        Assert.Empty(await RightsAsync(hub, oslo.Did));
        Assert.True(await hub.Fleet.AddAsync("bergen", [$"{rotated}"]));
        Assert.Equal(0, await hub.Fleet.RemoveAsync("oslo"));
        Assert.Equal(["fleet reader", "site/bergen writer"], await RightsAsync(hub, rotated));
    }

    [Fact]
    public async Task A_new_common_topic_does_not_invite_a_key_that_was_rotated_in_another()
    {
        var hub = await _cluster.StartHubAsync();
        var oslo = await _cluster.EnrolAsync("oslo", hub);
        await oslo.WaitForCatchUpAsync(FleetTopics.Common);
        await oslo.LeaveTopicAsync(FleetTopics.OwnSite, force: true);
        await RotateAsync(oslo, hub, rights: 1);

        await hub.PublishAsync("fleet/files@hub", "catalogue");

        Assert.Equal(["site/oslo writer"], await RightsAsync(hub, oslo.Did));
    }

    [Fact]
    public async Task A_rotated_key_of_the_second_hub_node_gets_no_new_rights()
    {
        var first = await _cluster.StartHubAsync();
        await _cluster.StopAsync(first);
        var second = await _cluster.StartHubAsync(
            "second", o => o with { JoinOffersFrom = [first.Did], Members = [first.Did] });
        first = await _cluster.StartHubAsync("hub", o => o with
        {
            Bootstrap = [second.Address!],
            Members = [second.Did],
            Fleet = new() { SecondHub = second.Did },
        });
        await first.PublishAsync(FleetTopics.Common, "old");
        await second.ReadTextsAsync(FleetTopics.Common, 1);
        await RotateAsync(second, first, rights: 2);

        Assert.Equal(
            "policy-refused", await CodeAsync(() => first.Fleet.AddAsync("oslo", [NewDid()])));
        Assert.Equal(
            "policy-refused", await CodeAsync(() => first.PublishAsync("fleet/files@hub", "a")));
        Assert.Empty(await RightsAsync(first, second.Did));
    }

    /// <summary>Returns the new key, once it has a number of rights on the hub.</summary>
    private static async Task<Did> RotateAsync(GossipNode node, GossipNode hub, int rights)
    {
        await Cluster.CompareAsync(node, peers: 1);
        var rotated = (await node.RotateKeyAsync()).New;
        await Cluster.UntilAsync(
            async () => (await RightsAsync(hub, rotated)).Count() == rights,
            () => "The hub lacks the rotation.");
        return rotated;
    }

    private static async Task<string> CodeAsync(Func<Task> call) =>
        (await Assert.ThrowsAsync<GossipException>(call)).Code;

    private static async Task<IEnumerable<string>> RightsAsync(GossipNode hub, Did node) =>
        from topic in await hub.TopicsAsync()
        from member in topic.Policy?.Members ?? []
        where member.Did == node
        select $"{topic.Name.Label} {member.Right}";
}
