using Gossip.Actors;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>Finds settings that a hub or a site lacks, or that undo a promise of its preset.
/// </summary>
internal static class FleetCheck
{
    private const string Name = "fleet";

    /// <summary>Returns nothing for a node with another preset.</summary>
    public static IEnumerable<Finding> Run(GossipOptions options) => options.Preset switch
    {
        GossipPreset.Hub => Report("hub", [.. CheckHub(options), .. CheckBoth(options)]),
        GossipPreset.Site => Report("site", [.. CheckSite(options), .. CheckBoth(options)]),
        _ => [],
    };

    /// <summary>Only a running hub knows what its sites have proved.</summary>
    public static IEnumerable<Finding> CheckSitesOf(GossipNode node) =>
        from site in node.Options.HasGuests ? node.SiteRoster.FindSitesInCluster() : []
        select new Finding(Name, FindingLevel.Failure,
            $"The site '{site}' is a cluster member of this hub, so it can use the hub's public "
            + "topics and consumer groups. Replace the hub's member secret, and do not list the "
            + "site in members.");

    private static IEnumerable<Finding> Report(string role, Finding?[] findings) => findings
        .OfType<Finding>()
        .DefaultIfEmpty(new(Name, FindingLevel.Ok, $"The settings are right for a {role}."));

    private static Finding?[] CheckHub(GossipOptions options) =>
    [
        FailIf(options.Listen is null, "Sites cannot connect to this hub. Set listen."),
        WarnIf(options is { JoinOffersFrom: not [], Fleet.SecondHub: null },
            "A second hub node gets no topics unless the first one names it. Set fleet.second-hub "
            + "on both."),
        WarnIfLower(options, "mesh.degree-max", o => o.Mesh.DegreeMax,
            "Further sites get the messages of fleet@hub only with their next round."),
        WarnIfLower(options, "sizes.connections-max", o => o.Sizes.ConnectionsMax,
            "Sites are refused when the limit is reached."),
        WarnIfLower(
            options, "sizes.connections-per-address-max", o => o.Sizes.ConnectionsPerAddressMax,
            "Further sites behind one proxy or gateway are refused."),
    ];

    private static Finding?[] CheckSite(GossipOptions options) =>
    [
        FailIf(options.JoinOffersFrom.Count == 0,
            "This site will not receive its topics. List the hub's DIDs in join-offers-from."),
        FailIf(options.Bootstrap.Count == 0,
            "This site cannot find its hub. List the hub's addresses in bootstrap."),
        WarnIf(options.Members.Intersect(options.JoinOffersFrom).Any(),
            "A node of the hub is listed in members. List only this site's own nodes there."),
        WarnIf(!options.Retention.KeepUnsent,
            "Retention can delete messages that the hub has not received. Turn "
            + "retention.keep-unsent on."),
    ];

    private static Finding?[] CheckBoth(GossipOptions options) =>
    [
        FailIf(options.DataDirectory is null,
            "The node gets a new key at each start, and loses its topics. Set data-directory."),
        FailIf(options is { MembersOnly: true, AdmitInvited: false },
            "The hub and its sites cannot connect to each other. Turn admit-invited on."),
        WarnIf(!options.MembersOnly, "Unknown nodes can connect. Turn members-only on."),
        WarnIf(!options.GroupsMembersOnly,
            "Other writers of a topic can reset this node's consumer groups. Turn "
            + "groups-members-only on."),
        WarnIf(options.Discovery is { Exchange: true } or { Multicast: MulticastMode.On },
            "A fleet needs no discovery. Turn discovery.exchange and discovery.multicast off."),
    ];

    private static Finding? WarnIfLower(
        GossipOptions options, string key, Func<GossipOptions, int> value, string effect) => WarnIf(
        value(options) < value(GossipOptions.Hub),
        $"{key} is {value(options)} instead of the preset's {value(GossipOptions.Hub)}. {effect}");

    private static Finding? FailIf(bool applies, string text) =>
        applies ? new(Name, FindingLevel.Failure, text) : null;

    private static Finding? WarnIf(bool applies, string text) =>
        applies ? new(Name, FindingLevel.Warning, text) : null;
}
