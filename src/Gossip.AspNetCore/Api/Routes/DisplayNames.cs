using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Decides what the commands and the dashboard call topics and nodes, and which topics they list
/// only on request.
/// </summary>
internal sealed class DisplayNames(GossipNode node)
{
    private bool IsSite => node.Options.Preset == GossipPreset.Site;

    public NamesShape List() => new([.. ListTopics()], [.. ListNodes()]);

    /// <summary>A topic that needs attention is always listed, and so are dead letters.</summary>
    public bool IsHidden(TopicStatus topic) => topic switch
    {
        { Condition: TopicCondition.Behind or TopicCondition.CannotStore } => false,
        _ when GroupId.OfDeadLetters(topic.Name) is not null => topic.Statistics.Payloads == 0,
        _ => topic.Name.IsInternal || topic.Name == SystemTopic.Trust
            || node.Mqtt.Listeners.Any(listener => listener.ClientsTopic == topic.Name.Value),
    };

    /// <summary>Lists the topics whose display names differ from their full names.</summary>
    public IEnumerable<TopicNameShape> ListTopics()
    {
        var all = node.JoinedTopics.DistinctBy(t => t.Id).ToDictionary(t => t.Id, t => t.Name);
        return all.Values.Select(Describe).Where(topic => topic.DisplayName != topic.Name);

        TopicNameShape Describe(TopicName topic) =>
            CompanionTopics.SourceOf(topic) is { } id && all.TryGetValue(id, out var source)
                ? new(topic.Value, CompanionTopics.Describe(topic, Shorten(source)), source.Value)
                : new(topic.Value, Shorten(topic), topic.Value);
    }

    /// <summary>The name of a site comes first, because a node cannot choose it.</summary>
    public IEnumerable<NodeNameShape> ListNodes()
    {
        var sites = node.SiteRoster.ListNodes().Select(found => found.IsRevoked
            ? new NodeNameShape($"{found.Node}", $"{found.Site} (revoked)", "removed")
            : new NodeNameShape($"{found.Node}", found.Site, "site"));
        var named = node.Peers().Select(peer => (peer.Did, peer.Name))
            .Append((Did: $"{node.Did}", Name: node.Options.NodeName ?? FindOwnRole()))
            .Where(peer => peer is { Did: not null, Name: not null })
            .Select(peer => new NodeNameShape(peer.Did!, peer.Name!)).ToList();
        var hubs =
            from did in IsSite ? node.Options.JoinOffersFrom : []
            let name = named.Find(peer => peer.Did == $"{did}")?.Name
            select new NodeNameShape($"{did}", name ?? "hub", "hub");
        return sites.Concat(hubs).Concat(named).DistinctBy(peer => peer.Did);
    }

    private string? FindOwnRole() => node.Options.Preset switch
    {
        GossipPreset.Hub => "hub",
        GossipPreset.Site =>
            node.HubTopics.Sites.Select(topic => FleetTopics.SiteOf(topic.Value)).FirstOrDefault(),
        _ => null,
    };

    /// <summary>Returns a short form only if this node's API resolves it to the same topic.
    /// </summary>
    private string Shorten(TopicName topic)
    {
        if (topic.IsPublic || TopicName.Refusal(topic.Label) is not null)
        {
            return topic.Value;
        }

        var isInFleet = node.Options.Preset != GossipPreset.None
            && node.HubTopics.FindAll(topic.Label) is [var only] && only == topic;
        return isInFleet ? topic.Label + FleetTopics.HubSuffix
            : node.ResolveLabel(new(topic.Label)) == topic ? topic.Label
            : topic.Value;
    }
}
