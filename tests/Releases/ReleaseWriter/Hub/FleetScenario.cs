using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;

namespace Gossip.Tests.Releases;

/// <summary>
/// Writes a fleet with a second hub node, a site that has never connected, a removed site, and a
/// site that is offline while both it and the hub publish.
/// </summary>
internal static class FleetScenario
{
    public static async Task WriteAsync(ReleaseHub fixture)
    {
        var options = fixture.Options with { Fleet = new() { SecondHub = NewDid() } };
        var topic = FleetTopics.Site(ReleaseFleet.Site);
        var hub = await fixture.StartAsync(options with { Listen = HubScenario.Listen });
        var (did, address) = (hub.Did, hub.Address!);
        await using (hub)
        {
            await hub.Fleet.AddAsync("bergen", [$"{NewDid()}", $"{NewDid()}"]);
            await hub.Fleet.AddAsync("closed", [$"{NewDid()}"]);
            await hub.Fleet.RemoveAsync("closed");
            await EnrolSiteAsync(fixture, hub);
            await hub.PublishAsync(topic, "missed command");
            await hub.PublishAsync(FleetTopics.Common, "missed prices");
        }

        await using var offline = await fixture.StartSiteAsync(did, address);
        await offline.PublishAsync(FleetTopics.OwnSite, "unsent sale");
    }

    private static async Task EnrolSiteAsync(ReleaseHub fixture, GossipNode hub)
    {
        await using var site = await fixture.StartSiteAsync(hub.Did, hub.Address!);
        await hub.Fleet.AddAsync(ReleaseFleet.Site, [$"{site.Did}"]);
        await site.WaitForCatchUpAsync(FleetTopics.OwnSite);
        await site.PublishAsync(FleetTopics.OwnSite, "first sale");
        await hub.PublishAsync(FleetTopics.Common, "first prices");
        await ReleaseHub.ReadUntilAsync(hub, FleetTopics.Site(ReleaseFleet.Site), "first sale");
        await ReleaseHub.ReadUntilAsync(site, FleetTopics.Common, "first prices");
    }

    /// <summary>Returns the DID of a node that never runs.</summary>
    private static Did NewDid()
    {
        using var key = P256Signer.Generate();
        return key.Self;
    }
}
