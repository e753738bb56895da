using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;

namespace Gossip.Actors;

/// <summary>Finds settings that are valid, but give more access than they seem to.</summary>
internal static class AccessSettings
{
    /// <summary>Says who can use the node's public topics; null if no stranger can.</summary>
    public static string? Exposure(GossipOptions options)
    {
        var isRestricted = options.MembersOnly
            || (options.DefaultTopicScope == TopicScope.Cluster
                && options.TopicScopes.All(topic => topic.Scope == TopicScope.Cluster));
        return isRestricted || ReachableAddress(options) is not { } reachable
            ? null
            : $"This node is open: any node that can reach {reachable} and uses the network name "
                + $"'{options.Network}' can read and write its public topics. To prevent that, set "
                + "member-secret-file and members-only on every node.";
    }

    /// <summary>Whether strangers can use one topic.</summary>
    public static bool IsOpen(GossipOptions options, TopicName topic) => topic.IsPublic
        && !options.MembersOnly && options.ScopeOf(topic) != TopicScope.Cluster
        && ReachableAddress(options) is not null;

    /// <summary>Describes each element of topic-scopes that names no topic.</summary>
    public static IEnumerable<string> InvalidScopes(GossipOptions options) =>
        from scoped in options.TopicScopes
        let reason = TopicName.Refusal(scoped.Topic)
        where reason is not null
        let shown = string.Concat($"{scoped}".Where(c => !char.IsControl(c)))
        select $"The element '{shown}' of topic-scopes has no effect. {reason} There are no "
            + "wildcards: to restrict all topics, set default-topic-scope.";

    private static string? ReachableAddress(GossipOptions options) => options.Listen is null
        ? null
        : new[] { options.Listen, options.Advertise }.FirstOrDefault(
            address => address is not null && Address.TryParse(address) is { IsOnLoopback: false });
}
