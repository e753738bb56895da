using Gossip.Actors;
using Gossip.Actors.Keys;

namespace Gossip.Tests.Nodes;

/// <summary>Starts the nodes of a <see cref="Cluster"/> with the presets of a fleet.</summary>
internal static class FleetNodes
{
    public static Task<GossipNode> StartHubAsync(
        this Cluster cluster, GossipFleetOptions? fleet = null) =>
        cluster.StartHubAsync("hub", options => options with
        {
            Fleet = fleet ?? new(),
            Members = fleet?.SecondHub is { } second ? [second] : [],
        });

    public static Task<GossipNode> StartHubAsync(
        this Cluster cluster, string name, Func<GossipOptions, GossipOptions> with) =>
        cluster.StartAsync(name, given => with(GossipOptions.Hub with
        {
            Network = given.Network,
            Times = WithLongLinkLimits(GossipOptions.Hub.Times),
            NodeName = name,
            DataDirectory = given.DataDirectory,
            Listen = given.Listen,
        }));

    public static Task<GossipNode> StartSiteAsync(
        this Cluster cluster, string name, params GossipNode[] hubs) => cluster.StartAsync(
        name, given => SiteOptions(hubs) with { DataDirectory = given.DataDirectory });

    /// <summary>Starts a site, adds it on the first hub node, and waits for its topic.</summary>
    public static async Task<GossipNode> EnrolAsync(
        this Cluster cluster, string name, params GossipNode[] hubs)
    {
        var site = await cluster.StartSiteAsync(name, hubs);
        await hubs[0].Fleet.AddAsync(name, [$"{site.Did}"]);
        await site.WaitForCatchUpAsync(FleetTopics.OwnSite).WaitAsync(TimeSpan.FromMinutes(2));
        return site;
    }

    public static GossipOptions SiteOptions(params GossipNode[] hubs) => GossipOptions.Site with
    {
        Network = hubs is [var first, ..] ? first.Options.Network : RigDefaults.Network,
        Times = WithLongLinkLimits(GossipOptions.Site.Times),
        Listen = null,
        AllowInMemory = true,
        Bootstrap = [.. hubs.Select(hub => hub.Address!)],
        JoinOffersFrom = [.. hubs.Select(hub => hub.Did)],
    };

    /// <summary>Returns the DID of a node that never runs.</summary>
    public static string NewDid()
    {
        using var key = P256Signer.Generate();
        return $"{key.Self}";
    }

    public static async Task<SiteStatus> WaitForSiteAsync(
        this GossipNode hub, string name, Func<SiteStatus, bool> condition)
    {
        SiteStatus? site = null;
        await Cluster.UntilAsync(
            async () =>
            {
                site = (await hub.Fleet.ListAsync()).SingleOrDefault(s => s.Name == name);
                return site is not null && condition(site);
            },
            () => $"{site}");
        return site!;
    }

    public static Task<List<string>> ReadTextsAsync(
        this GossipNode node, string topic, int count) =>
        node.SubscribeAsync<string>(topic, new() { Start = StartAt.Beginning }).Take(count)
            .Select(message => message.Value).ToListAsync().AsTask()
            .WaitAsync(TimeSpan.FromMinutes(2));

    private static GossipTimeoutOptions WithLongLinkLimits(GossipTimeoutOptions preset) =>
        preset with
        {
            HandshakeTimeout = RigDefaults.Times.HandshakeTimeout,
            IdleTimeout = RigDefaults.Times.IdleTimeout,
        };
}
