using System.Text.Json.Serialization;
using Gossip.Actors;

namespace Gossip.AspNetCore.Contracts;

/// <summary>
/// A site of a hub. State is new, connected, offline, overdue or removed. Times are Unix
/// milliseconds, and 0 means never. Lag counts the entries that a connected site lacks, and backlog
/// the messages of its topic that wait for the hub's slowest consumer.
/// </summary>
internal sealed record SiteShape(
    string Name, string Topic, string State, string[] Nodes, long LastConnected, long LastMessage,
    long? Lag, long? Backlog)
{
    /// <summary>Its nodes whose key two running processes use; absent if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string[]? SharedKeys { get; init; }

    public static SiteShape Of(SiteStatus site) => new(
        site.Name, site.Topic, ApiJson.NameOf(site.State), [.. site.Nodes],
        site.LastConnected?.ToUnixTimeMilliseconds() ?? 0,
        site.LastMessage?.ToUnixTimeMilliseconds() ?? 0, site.Lag, site.Backlog?.Messages)
    {
        SharedKeys = site.SharedKeys.Count > 0 ? [.. site.SharedKeys] : null,
    };
}

internal sealed record SitesShape(SiteShape[] Sites);

[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record NewSiteShape(string? Name, string[]? Nodes);

[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record AddSitesShape(NewSiteShape[]? Sites);

/// <summary>How many sites were added or changed, and how many were already complete.</summary>
internal sealed record SitesAddedShape(int Changed, int Unchanged)
{
    /// <summary>Is present if revoked nodes were left out, and has their DIDs.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string[]? Skipped { get; init; }
}

/// <summary>The nodes to revoke. Without the field, all nodes of the site are revoked.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record RemoveSiteShape(string[]? Nodes);

internal sealed record SiteRemovedShape(string Name, int Revoked)
{
    /// <summary>Is present if a node was offline, and may hold unsent messages.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Warning { get; init; }
}

internal sealed record FleetTakenOverShape(int Topics);
