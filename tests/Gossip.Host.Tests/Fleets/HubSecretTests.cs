using Gossip.Actors;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Doctor;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Fleets;

/// <summary>Checks a site that was given the member secret of its hub.</summary>
[Row("G53")]
[Slow]
public sealed class HubSecretTests
{
    /// <summary>A hub without the preset does not say that it is one, like a hub of 0.6.0.
    /// </summary>
    [Theory]
    [InlineData(GossipPreset.Hub, true)]
    [InlineData(GossipPreset.Hub, false)]
    [InlineData(GossipPreset.None, true)]
    public async Task The_site_keeps_running_without_unauthorized_topics_until_the_secret_is_gone(
        GossipPreset preset, bool listsHub)
    {
        await using var cluster = new Cluster();
        var secret = cluster.DirectoryOf("hub.secret");
        var hub = await cluster.StartHubAsync("hub", options => options with
        {
            Preset = preset,
            MemberSecretFile = secret,
            Topics = [Cluster.Topic],
        });
        await Cluster.PublishAsync(hub, "for the hub");
        var right = FleetNodes.SiteOptions(hub) with
        {
            DataDirectory = cluster.DirectoryOf("oslo"),
            Topics = [Cluster.Topic],
        };
        var wrong = right with
        {
            MemberSecretFile = secret,
            JoinOffersFrom = listsHub ? [hub.Did] : [],
        };

        var site = await cluster.StartAsync("oslo", _ => wrong);

        await HubAndSites.UntilAsync(
            () => site.Status().Problems.Any(problem => problem.Code == "site-has-hub-secret"),
            "the problem is reported");
        await Cluster.PublishAsync(site, "for the site");
        Assert.Equal((0, 0), (site.Status().PeersConnected, hub.Status().PeersConnected));
        var finding =
            await PeerCheck.RunAsync(hub.Address!, wrong, null, TimeProvider.System, default);
        Assert.Equal(FindingLevel.Failure, finding.Level);
        Assert.Contains("Remove member-secret", finding.Text, StringComparison.Ordinal);

        await cluster.StopAsync(site);
        site = await cluster.StartAsync("oslo", _ => right);
        await hub.Fleet.AddAsync("oslo", [$"{site.Did}"]);
        await site.WaitForCatchUpAsync(FleetTopics.OwnSite).WaitAsync(GossipProcess.Deadline);
        await site.PublishAsync(FleetTopics.OwnSite, "sale");

        Assert.Equal(["sale"], await hub.ReadTextsAsync(FleetTopics.Site("oslo"), 1));
        Assert.Equal(["for the site"], await Cluster.ReadAllAsync(site));
        Assert.Equal(["for the hub"], await Cluster.ReadAllAsync(hub));
    }
}
