namespace Gossip.Actors.Features.Fleets;

/// <summary>
/// Finds the sites of a hub that are offline for too long, the topics that the hub has not sent to
/// this node, and the reasons why this site and its hub do not connect.
/// </summary>
internal sealed class FleetProblems(
    NodeContext node, CarriedTopics topics, HubTopics hub, SiteRoster roster, NodeFacts facts,
    PeerProblems peerProblems)
{
    private readonly Lock _gate = new();

    /// <summary>Since when the hub has been connected without sharing a topic of this site.
    /// </summary>
    private TimeSpan? _unsharedSince;

    private bool IsEnrolled => node.Options.Preset != GossipPreset.Site || hub.Sites.Any();

    private static NodeProblem HubSecret => new(
        NodeProblemCodes.SiteHasHubSecret,
        "This site stays disconnected from its hub, because it has the hub's member secret.",
        PeerProblem.HubSecretRemedy);

    public IEnumerable<NodeProblem> FindProblems() =>
        (peerProblems.Current([]).Any(seen => seen.Kind == PeerProblemKind.HubSecret) ? [HubSecret]
            : IsEnrolled ? FindAwaitedTopics().Concat(FindOverdueSites()).Concat(FindRefusal())
            : FindMissingEnrolment())
        .Select(problem => problem with { Area = ProblemArea.Topic });

    /// <summary>Until then, all consumers wait for the same reason.</summary>
    private IEnumerable<NodeProblem> FindMissingEnrolment()
    {
        if (node.Now.Elapsed >= node.Options.Times.CatchUpTimeout)
        {
            yield return new(
                NodeProblemCodes.SiteNotAdded,
                "This site has not received its topic, so it cannot publish.",
                hub.EnrolmentAdvice);
        }
    }

    private IEnumerable<NodeProblem> FindRefusal()
    {
        if (node.Options.IsSite && FindReasonOfRefusal() is { } reason)
        {
            yield return new(
                NodeProblemCodes.SiteRefused,
                $"This site's messages do not reach its hub, because {reason}",
                "Add the site on the hub again, if it was removed or the hub was restored: "
                + $"gossip fleet add NAME {node.Self.Did}");
        }
    }

    /// <summary>
    /// Messages arrive while any node of the hub shares the site's topic. A restored hub can admit
    /// a site because of the common topic, and still lack the site's own.
    /// </summary>
    private string? FindReasonOfRefusal()
    {
        var isConnected = facts.Connected.Any(peer => node.Options.IsHubOfSite(peer.Did));
        var unshared = isConnected ? FindUnshared() : null;
        if (MeasureUnshared(unshared is not null) >= node.Options.Times.CatchUpTimeout)
        {
            return $"the hub is connected, but does not share {unshared}.";
        }

        return isConnected ? null : peerProblems.Current(facts.Peers)
            .Where(seen => node.Options.IsHubOfSite(seen.Peer)
                && seen is { IsRefusal: true, Kind: not PeerProblemKind.Stalled })
            .Select(seen => $"the node {seen}").FirstOrDefault();
    }

    private string? FindUnshared() => hub.Sites.Any() && !hub.Sites.Any(IsSharedByHub)
        ? "the site's topic"
        : hub.Values
            .Where(topic => hub.PolicyOf(topic) is { MayWrite: true } && !IsSharedByHub(topic))
            .Select(topic => $"the topic '{topic}'").FirstOrDefault();

    private bool IsSharedByHub(TopicName site) => topics.Find(site) is { } topic
        && facts.HoldingsOf(topic.Id)?.Copies.Any(copy => node.Options.IsHubOfSite(copy.Did))
            == true;

    private TimeSpan? MeasureUnshared(bool isUnshared)
    {
        lock (_gate)
        {
            var now = node.Now.Elapsed;
            _unsharedSince = isUnshared ? _unsharedSince ?? now : null;
            return now - _unsharedSince;
        }
    }

    private IEnumerable<NodeProblem> FindAwaitedTopics() =>
        from topic in hub.OverdueTopics
        select new NodeProblem(
            NodeProblemCodes.TopicAwaited,
            $"This node has not received the topic '{topic}', for which a consumer or a call has "
            + "been waiting for longer than times.catch-up-timeout.",
            hub.AdviceForMissing(topic[..^FleetTopics.HubSuffix.Length]))
        {
            Topic = topic,
        };

    private IEnumerable<NodeProblem> FindOverdueSites() =>
        from site in node.Options.Fleet.OfflineWarning > TimeSpan.Zero ? roster.List() : []
        where site.State == SiteState.Overdue
        select new NodeProblem(
            NodeProblemCodes.SiteOverdue,
            $"Site '{site.Name}' has been offline for longer than fleet.offline-warning.",
            "Check its machine and its network, or remove it with: gossip fleet remove")
        {
            Topic = site.Topic,
            Subject = site.Name,
        };
}
