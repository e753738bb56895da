namespace Gossip.Actors.Features.Fleets;

/// <summary>
/// Derives the sites and their nodes from the policies of their topics. A fleet has no other
/// record, so both nodes of a hub know the same sites.
/// </summary>
internal sealed class SiteRoster(
    NodeContext node, HubTopics hub, PeerHistory history, ConnectionTable connections)
{
    /// <summary>After a long outage of the hub itself, sites get this long to reconnect.</summary>
    private static readonly TimeSpan StartGrace = TimeSpan.FromMinutes(1);

    private IEnumerable<TopicName> ServedSites =>
        hub.Sites.Where(topic => HubNodesOf(topic).Contains(node.Self.Did));

    /// <summary>The nodes of the hub are the founder, the owner and the appointed members.
    /// </summary>
    public Did[] HubNodesOf(TopicName topic) => hub.PolicyOf(topic) is { Owner: { } owner } policy
        ?
        [
            owner, topic.Owner!,
            .. policy.Members
                .Where(member => member.IsAppointed)
                .Select(member => member.Did),
        ]
        : [];

    public Did[] SiteNodesOf(TopicName topic) =>
    [
        .. (hub.PolicyOf(topic)?.Members ?? [])
            .Where(member => member.Granted != MemberRight.Reader)
            .Select(member => member.Did).Except(HubNodesOf(topic)),
    ];

    /// <summary>Lists the nodes of this hub's sites. Those that were revoked come last.</summary>
    public IEnumerable<(Did Node, string Site, bool IsRevoked)> ListNodes()
    {
        var sites = ServedSites
            .Select(topic => (Topic: topic, Name: FleetTopics.SiteOf(topic.Value)!)).ToList();
        var current =
            from site in sites
            from did in SiteNodesOf(site.Topic)
            select (Node: did, site.Name, false);
        var revoked =
            from site in sites
            from writer in hub.PolicyOf(site.Topic)?.FormerWriters ?? []
            where !writer.WasOwner && !HubNodesOf(site.Topic).Contains(writer.Did)
            select (Node: writer.Did, site.Name, true);
        return current.UnionBy(revoked, found => found.Node);
    }

    /// <summary>Lists the nodes that each site has had, and no longer has.</summary>
    public ILookup<string, Did> ListRevokedNodes() => (
            from topic in hub.SitesWhere(policy => !policy.FormerWriters.IsEmpty)
            from did in (hub.PolicyOf(topic)?.FormerWriters ?? []).Where(w => !w.WasOwner)
                .Select(writer => writer.Did).Except(SiteNodesOf(topic)).Except(HubNodesOf(topic))
            select (Site: FleetTopics.SiteOf(topic.Value)!, Node: did))
        .ToLookup(found => found.Site, found => found.Node, StringComparer.Ordinal);

    /// <summary>Returns the sites whose node was a cluster member at its last connection.</summary>
    public IEnumerable<string> FindSitesInCluster()
    {
        var members = history.At(node.Now.UnixMilliseconds)
            .Where(peer => peer.IsMember).Select(peer => peer.Did).ToHashSet();
        return ListNodes().Where(found => !found.IsRevoked && members.Contains(found.Node))
            .Select(found => found.Site).Distinct();
    }

    /// <summary>Whether a site has any node, which it does until it is removed.</summary>
    public bool HasNodes(string site) =>
        Array.Exists(hub.FindSite(site), topic => SiteNodesOf(topic).Length > 0);

    /// <summary>Returns "hub" on a site and "site NAME" on a hub; null for other peers.
    /// </summary>
    public string? DescribeRole(Did peer) => node.Options.Preset switch
    {
        GossipPreset.Site when node.Options.IsHubOfSite(peer) => "hub",
        GossipPreset.Hub => hub
            .SitesWhere(policy => policy.Members.Any(member => member.Did == peer))
            .Where(topic => SiteNodesOf(topic).Contains(peer))
            .Select(topic => $"site {FleetTopics.SiteOf(topic.Value)}")
            .FirstOrDefault(),
        _ => null,
    };

    /// <summary>
    /// Maps each key that was rotated in a topic of the fleet to its successor. Such a key may have
    /// leaked, so it is never invited again, even after its site was removed.
    /// </summary>
    public Dictionary<Did, Did> FindReplacedKeys()
    {
        var successors = new Dictionary<Did, Did>();
        var topics = hub.SitesWhere(policy => !policy.RotatedInvitations.IsEmpty)
            .Concat(hub.Common).Concat(hub.Values).Concat(hub.SitesInMemory);
        foreach (var rotated in topics.SelectMany(RotationsIn))
        {
            foreach (var key in rotated.Replaced)
            {
                successors[key] = rotated.All[^1];
            }
        }

        return successors;
    }

    /// <summary>
    /// Returns the members of a topic that are nodes of a site. A rotation applies to each topic
    /// separately, so these can be earlier or later keys than in the site's own topic. All
    /// successors of one key count as one node, because they share an invitation.
    /// </summary>
    /// <param name="topic">A common topic, or one of the site's own.</param>
    /// <param name="site">The site's topic.</param>
    /// <param name="nodes">Some of the site's nodes, or null for all.</param>
    public Did[] FindKeysIn(TopicName topic, TopicName site, Did[]? nodes)
    {
        var current = SiteNodesOf(site);
        var hubNodes = HubNodesOf(site);
        var keys = UnrevokedRotationsIn(site)
            .Where(rotated => nodes is null
                ? rotated.Writes && !rotated.All.Any(hubNodes.Contains)
                : rotated.All.Any(nodes.Contains))
            .SelectMany(rotated => rotated.All).Union(nodes ?? current).ToHashSet();
        var successors = UnrevokedRotationsIn(topic)
            .Where(rotated => rotated.All.Any(keys.Contains))
            .SelectMany(rotated => rotated.Holders);
        var staying = current.Except(keys).Concat(hubNodes);
        var members = (hub.PolicyOf(topic)?.Members ?? []).Select(member => member.Did);
        return [.. keys.Union(successors).Except(staying).Intersect(members)];
    }

    /// <summary>
    /// Returns the nodes of a site that are not connected here. One that has never been may have
    /// got its topic from the other node of the hub.
    /// </summary>
    public IEnumerable<Did> FindAbsentNodes(TopicName topic) =>
        SiteNodesOf(topic).Except(connections.All.Select(link => link.Peer));

    /// <summary>Lists the sites by name, without the figures that need the store.</summary>
    public List<SiteStatus> List()
    {
        var connected = connections.All.Select(link => link.Peer).ToHashSet();
        var lastSeen = history.At(node.Now.UnixMilliseconds)
            .ToDictionary(peer => peer.Did, peer => peer.LastSeen);
        return [.. ServedSites.Select(Describe).OrderBy(site => site.Name, StringComparer.Ordinal)];

        SiteStatus Describe(TopicName topic)
        {
            var nodes = SiteNodesOf(topic);
            var seen = nodes.Select(did => lastSeen.GetValueOrDefault(did)).DefaultIfEmpty().Max();
            var state = nodes.Length == 0 ? SiteState.Removed
                : seen == 0 ? SiteState.New
                : nodes.Any(connected.Contains) ? SiteState.Connected
                : IsOverdue(seen) ? SiteState.Overdue
                : SiteState.Offline;
            return new(
                FleetTopics.SiteOf(topic.Value)!, topic.Value, state,
                Array.ConvertAll(nodes, did => did.ToString()))
            {
                LastConnected = seen > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(seen) : null,
            };
        }
    }

    private IEnumerable<RotatedKeys> RotationsIn(TopicName topic) =>
        hub.PolicyOf(topic)?.RotatedInvitations ?? [];

    private IEnumerable<RotatedKeys> UnrevokedRotationsIn(TopicName topic) =>
        RotationsIn(topic).Where(rotated => !rotated.IsRevoked);

    private bool IsOverdue(long lastSeen)
    {
        var allowed = node.Options.Fleet.OfflineWarning;
        var now = node.Now;
        return allowed > TimeSpan.Zero && (now.Elapsed > allowed || now.Elapsed > StartGrace)
            && now.UnixMilliseconds - lastSeen > allowed.TotalMilliseconds;
    }
}
