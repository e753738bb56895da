using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;
using static Gossip.Tests.Fleets.SiteValuesChecks;
using static Gossip.Tests.Nodes.HubAndSites;

namespace Gossip.Tests.Accidents;

/// <summary>Sites are removed while offline or cloned, and hubs are restored or replaced.</summary>
[Row("G34")]
[Slow]
public sealed class FleetAccidentTests : IAsyncLifetime
{
    private static readonly string Oslo = FleetTopics.Site("oslo");

    private readonly ShiftedClock _clock = new();
    private readonly Cluster _cluster;
    private readonly string _hubAddress = Ports.FindAddress();

    public FleetAccidentTests() => _cluster = new() { Time = _ => _clock };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task A_site_counts_its_unsent_messages_through_a_restart()
    {
        var hub = await StartHubAsync();
        var site = await _cluster.EnrolAsync("oslo", hub);
        await site.PublishAsync(FleetTopics.OwnSite, "sent");
        await UntilAsync(() => site.Status().Unsent?.Messages == 0, "nothing is unsent");
        await hub.ReadTextsAsync(Oslo, 1);
        await _cluster.StopAsync(hub);

        await site.PublishManyAsync(FleetTopics.OwnSite, ["a", "b", "c"]);
        await _cluster.StopAsync(site);
        site = await _cluster.StartSiteAsync("oslo", hub);

        // The hub may have stopped before it reported the first message.
        await UntilAsync(() => site.Status().Unsent?.Messages is 3 or 4, "three are unsent");
        await StartHubAsync();
        await UntilAsync(() => site.Status().Unsent?.Messages == 0, "all are sent");
    }

    [Fact]
    public async Task Revoked_messages_stay_listed_until_an_operator_discards_them()
    {
        var hub = await StartHubAsync();
        var site = await _cluster.EnrolAsync("oslo", hub);
        await _cluster.StopAsync(hub);
        var sale = new PublishOptions { MessageId = "sale", Subject = "till" };
        await site.PublishAsync(FleetTopics.OwnSite, "sale", sale);
        await _cluster.StopAsync(site);
        hub = await StartHubAsync();
        await hub.Fleet.RemoveAsync("oslo");
        await hub.Fleet.AddAsync("oslo", [$"{site.Did}"]);
        site = await _cluster.StartSiteAsync("oslo", hub);
        await UntilAsync(() => Has(site, NodeProblemCodes.MessagesWithdrawn), "it is degraded");
        await _cluster.StopAsync(site);
        site = await _cluster.StartSiteAsync("oslo", hub);

        var listed = Assert.Single(await site.Withdrawn.ListAsync());
        Assert.Equal(
            ($"{site.Did}", WithdrawalCause.Revocation, 1L),
            (listed.Author, listed.Cause, listed.Messages));
        var message = await site.Withdrawn.ReadAsync(FleetTopics.OwnSite).SingleAsync();
        Assert.Contains(message.Headers, header => header.Value == "till");
        Assert.Equal(0, await site.Withdrawn.DiscardAsync(FleetTopics.OwnSite, $"{hub.Did}"));
        Assert.Equal(1, await site.Withdrawn.DiscardAsync(FleetTopics.OwnSite));
        await _cluster.StopAsync(site);
        site = await _cluster.StartSiteAsync("oslo", hub);

        Assert.Empty(await site.Withdrawn.ListAsync());
        await site.PublishAsync(FleetTopics.OwnSite, "next");
        Assert.Equal(["next"], await hub.ReadTextsAsync(Oslo, 1));
    }

    [Fact]
    public async Task A_hub_reports_two_sites_with_one_key_and_keeps_the_messages_of_both()
    {
        var hub = await _cluster.StartHubAsync("hub", options => options with
        {
            Times = options.Times with
            {
                IdleTimeout = TimeSpan.FromSeconds(6),
                PingInterval = TimeSpan.FromSeconds(1),
            },
        });
        await _cluster.StopAsync(await _cluster.EnrolAsync("oslo", hub));
        Copy("oslo", "clone");
        var site = await _cluster.StartSiteAsync("oslo", hub);
        var clone = await _cluster.StartSiteAsync("clone", hub);

        await site.PublishAsync(FleetTopics.OwnSite, "a");
        await clone.PublishAsync(FleetTopics.OwnSite, "b");

        Assert.Equal(["a", "b"], (await hub.ReadTextsAsync(Oslo, 2)).Order());
        await hub.WaitForSiteAsync("oslo", listed => listed.SharedKeys.Contains($"{site.Did}"));
        await UntilAsync(() => Has(hub, NodeProblemCodes.KeyShared), "the hub is degraded");
        await _cluster.StopAsync(clone);
        await UntilAsync(() => hub.Status().Problems.IsEmpty, "the hub is healthy");
    }

    [Fact]
    public async Task A_site_that_a_restored_hub_admits_without_its_topic_is_degraded()
    {
        var hub = await StartHubAsync();
        var older = await _cluster.EnrolAsync("bergen", hub);
        await _cluster.StopAsync(hub);
        Copy("hub", "restored");
        hub = await StartHubAsync();
        var site = await _cluster.EnrolAsync("oslo", hub);
        await site.PublishAsync(FleetTopics.OwnSite, "sale");
        await hub.PublishAsync(FleetTopics.Common, "prices");
        await older.ReadTextsAsync(FleetTopics.Common, 1);
        await _cluster.StopAsync(hub);

        // The older site returns the common topic's policy, which has invited the newer one.
        hub = await StartHubAsync("restored");

        await UntilAsync(
            () => site.Status().Problems.Any(problem =>
                problem.Message.Contains("does not share", StringComparison.Ordinal)),
            "the site is degraded");
        await UntilAsync(() => Has(hub, NodeProblemCodes.TopicForgotten), "the hub is degraded");
        await hub.Fleet.AddAsync("oslo", [$"{site.Did}"]);
        Assert.Equal(["sale"], await hub.ReadTextsAsync(Oslo, 1));
        await UntilAsync(() => site.Status().Problems.IsEmpty, "the site is healthy");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_topic_that_a_restored_hub_has_founded_again_is_merged_into_the_first(
        bool isConfigured)
    {
        await _cluster.StopAsync(await StartHubAsync());
        Copy("hub", "restored");
        var hub = await StartHubAsync();
        var site = await _cluster.EnrolAsync("oslo", hub);
        await site.PublishAsync(FleetTopics.OwnSite, "sale");
        await hub.ReadTextsAsync(Oslo, 1);
        await _cluster.StopAsync(site);
        await _cluster.StopAsync(hub);
        hub = await StartHubAsync("restored");
        await hub.Fleet.AddAsync("oslo", [$"{site.Did}"]);
        await hub.PublishAsync(Oslo, "command");
        await hub.PublishAsync(FleetTopics.Common, "prices");
        var second = hub.Find(TopicName.Of("site/oslo", hub.Did))!.Value;
        await RestartIfConfiguredAsync();

        site = await _cluster.StartSiteAsync("oslo", hub);

        Assert.Equal(["command", "sale"], (await site.ReadTextsAsync(Oslo, 2)).Order());
        Assert.Equal(["prices"], await site.ReadTextsAsync(FleetTopics.Common, 1));
        await site.PublishAsync(FleetTopics.OwnSite, "then");
        var texts = await hub.ReadTextsAsync(FleetTopics.AllSites, 3);
        Assert.Equal(["command", "sale", "then"], texts.Order());
        await UntilAsync(
            () => hub.Status().Problems.IsEmpty && site.Status().Problems.IsEmpty,
            "no node has a problem");
        await RestartIfConfiguredAsync();
        Assert.NotEqual(second.Id, hub.Find(second.Name)!.Value.Id);

        async Task RestartIfConfiguredAsync()
        {
            if (isConfigured)
            {
                await _cluster.StopAsync(hub);
                hub = await _cluster.StartHubAsync(
                    "restored",
                    options => options with { Listen = _hubAddress, Topics = [second] });
            }
        }
    }

    [Fact]
    public async Task A_set_of_values_that_a_restored_hub_has_created_again_is_merged_as_it_runs()
    {
        var hub = await RestoreWithoutSetAsync();
        var readings = await hub.Fleet.OpenValuesAsync<string>(Readings);
        var inHub = readings.ForSite("oslo");
        await inHub.PutAsync("limit", "8");
        var seen = Task.WhenAll(
            readings.WatchAsync("t1").FirstAsync().AsTask(),
            inHub.WatchAsync("t1").FirstAsync().AsTask());

        // The merge copies no message of this age.
        await inHub.WriteAsync([LatestWrite.Put("old", "1") with { Version = 1 }]);
        var site = await _cluster.StartSiteAsync("oslo", hub);

        var inSite = await OpenOwnAsync(site);
        await ExpectAsync(inSite, "limit=8", "old=1", "t1=4");
        await seen.WaitAsync(Deadline);
        await inHub.PutAsync("limit", "9");
        await ExpectAsync(inSite, "limit=9", "old=1", "t1=4");
        await ExpectAsync(readings, "oslo limit=9", "oslo old=1", "oslo t1=4");
        await UntilAsync(
            () => hub.Status().Problems.IsEmpty && site.Status().Problems.IsEmpty,
            "no node has a problem");
    }

    [Fact]
    public async Task A_set_of_values_that_a_restored_hub_lacks_is_reported_and_taken_back()
    {
        var hub = await RestoreWithoutSetAsync();
        var site = await _cluster.StartAsync("oslo", given => FleetNodes.SiteOptions(hub) with
        {
            DataDirectory = given.DataDirectory,
            Times = GossipOptions.Site.Times with { CatchUpTimeout = TimeSpan.FromMilliseconds(1) },
        });
        await UntilAsync(() => Has(hub, NodeProblemCodes.TopicForgotten), "the hub is degraded");
        await UntilAsync(
            () => site.Status().Problems.Any(problem =>
                problem.Message.Contains("share the topic '_values/", StringComparison.Ordinal)),
            "the site is degraded");

        await hub.Fleet.AddAsync("oslo", [$"{site.Did}"]);

        await UntilAsync(() => hub.LatestTopics is [{ Keys: 1 }], "the hub has the value");
    }

    [Fact]
    public async Task The_delayed_messages_of_a_lost_hub_node_are_published_after_a_take_over()
    {
        var first = await _cluster.StartHubAsync();
        await _cluster.StopAsync(first);
        var second = await _cluster.StartHubAsync("second", options => options with
        {
            JoinOffersFrom = [first.Did],
            Members = [first.Did],
        });
        first = await _cluster.StartHubAsync("hub", options => options with
        {
            Bootstrap = [second.Address!],
            Members = [second.Did],
            Fleet = new() { SecondHub = second.Did },
        });
        await first.Fleet.AddAsync("oslo", [FleetNodes.NewDid()]);
        await second.WaitForSiteAsync("oslo", _ => true);
        await first.PublishAsync(Oslo, "now", new() { Acks = Acks.Peers(1) });
        await first.PublishAsync(
            Oslo, "later", new() { Delay = TimeSpan.FromHours(1), Acks = Acks.Peers(1) });
        await _cluster.StopAsync(first);
        await second.Fleet.TakeOverAsync();
        await _cluster.StopAsync(second);

        _clock.Skip(TimeSpan.FromHours(2));
        second = await _cluster.StartHubAsync("second", options => options with
        {
            JoinOffersFrom = [first.Did],
            Members = [first.Did],
            Times = options.Times with { CatchUpTimeout = TimeSpan.FromMilliseconds(100) },
        });

        Assert.Equal(["now", "later"], await second.ReadTextsAsync(Oslo, 2));
    }

    [Fact]
    public async Task New_terms_count_although_the_owner_has_begun_a_new_log()
    {
        var owner = await StartHubAsync();
        var topic = (await owner.Policies.CreateAsync("orders", new())).Name;
        await owner.Policies.SetTermsAsync(topic, new() { Keep = TimeSpan.FromMinutes(1) });
        await _cluster.StopAsync(owner);
        owner = await StartHubAsync();

        await owner.Policies.SetTermsAsync(topic, new() { Keep = TimeSpan.FromHours(1) });

        await _cluster.StopAsync(owner);
        owner = await StartHubAsync();
        var status = (await owner.TopicsAsync()).Single(joined => joined.Name == topic);
        Assert.Equal(TimeSpan.FromHours(1), status.Policy!.Terms!.Keep);
    }

    private static bool Has(GossipNode node, string code) =>
        node.Status().Problems.Any(problem => problem.Code == code);

    private Task<GossipNode> StartHubAsync(string name = "hub") =>
        _cluster.StartHubAsync(name, options => options with { Listen = _hubAddress });

    /// <summary>Restores a hub from before its first set. The site has a value, and is stopped.
    /// </summary>
    private async Task<GossipNode> RestoreWithoutSetAsync()
    {
        var hub = await StartHubAsync();
        var site = await _cluster.EnrolAsync("oslo", hub);
        await _cluster.StopAsync(hub);
        Copy("hub", "restored");
        hub = await StartHubAsync();
        await hub.Fleet.OpenValuesAsync<string>(Readings);
        await (await OpenOwnAsync(site)).PutAsync("t1", "4");
        await _cluster.StopAsync(site);
        await _cluster.StopAsync(hub);
        return await StartHubAsync("restored");
    }

    private void Copy(string source, string target)
    {
        var folder = Directory.CreateDirectory(_cluster.DirectoryOf(target)).FullName;
        foreach (var file in Directory.GetFiles(_cluster.DirectoryOf(source)))
        {
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
        }
    }
}
