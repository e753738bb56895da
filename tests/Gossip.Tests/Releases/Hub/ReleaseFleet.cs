using Gossip.Actors;

namespace Gossip.Tests.Releases;

/// <summary>Reconnects the site of a hub fixture, and lets both nodes catch up.</summary>
internal static class ReleaseFleet
{
    public const string Feature = "fleet";
    public const string Site = "oslo";

    public static async Task<List<string>> ContinueAsync(ReleaseHub fixture)
    {
        await using var hub =
            await fixture.StartAsync(fixture.Options with { Listen = "127.0.0.1:0" });
        List<string> lines = [.. (await hub.Fleet.ListAsync()).Select(Describe)];

        await using var site = await fixture.StartSiteAsync(hub.Did, hub.Address!);
        var topic = FleetTopics.Site(Site);
        await ReleaseHub.ReadUntilAsync(hub, topic, "unsent sale");
        await ReleaseHub.ReadUntilAsync(site, FleetTopics.OwnSite, "missed command");
        await site.PublishAsync(FleetTopics.OwnSite, "new sale");
        await hub.PublishAsync(FleetTopics.Common, "new prices");

        lines.Add($"the hub has {await ReadAsync(hub, topic, "new sale")}");
        lines.Add($"the site has {await ReadAsync(site, FleetTopics.OwnSite, "new sale")}");
        lines.Add($"the site has {await ReadAsync(site, FleetTopics.Common, "new prices")}");
        return lines;
    }

    private static string Describe(SiteStatus site) =>
        $"site {site.Name} {site.State} topic={site.Topic} nodes={string.Join(',', site.Nodes)} "
        + $"last-connected={site.LastConnected:O} last-message={site.LastMessage:O}";

    /// <summary>Sorts the texts, because each node has its own order of concurrent ones.</summary>
    private static async Task<string> ReadAsync(GossipNode node, string topic, string last)
    {
        var messages = await ReleaseHub.ReadUntilAsync(node, topic, last);
        var texts = messages.Select(message => message.Value).Order(StringComparer.Ordinal);
        return string.Join(", ", texts);
    }
}
