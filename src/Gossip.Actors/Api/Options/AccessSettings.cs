namespace Gossip.Actors.Api.Options;

/// <summary>Finds settings that are valid, but give more access than they seem to.</summary>
internal static class AccessSettings
{
    /// <summary>Refuses a node that would have to turn away all the peers that it expects.
    /// </summary>
    public static IEnumerable<string> RefusalsOf(GossipOptions options, bool hasPeerSources)
    {
        if (options is { MembersOnly: true, RecognizesMembers: false, HasGuests: false }
            && DescribeReach(options, hasPeerSources) is { } reach)
        {
            yield return $"members-only: this node {reach}, but has no way to recognize a cluster "
                + "member. " + (options.HasNullDatabase ? StoreRequirement.NullDatabase : "")
                + "Without a shared database, list the keys of all nodes in members, or give them "
                + "the same member-secret (Gossip:MemberSecret), or a file with it as "
                + $"member-secret-file. {SecretText.HowToCreate}. If all peers share only owned "
                + "topics, set admit-invited = on instead. For an open network, in which anybody "
                + "can read and write the public topics, set members-only = off";
        }
    }

    /// <summary>Whether strangers can use any public topic.</summary>
    public static bool IsOpen(GossipOptions options) =>
        !options.MembersOnly && ReachableAddress(options) is not null
        && (options.DefaultTopicScope != TopicScope.Cluster
            || options.TopicScopes.Any(topic => topic.Scope != TopicScope.Cluster));

    /// <summary>Whether strangers can use one topic.</summary>
    public static bool IsOpen(GossipOptions options, TopicName topic) => topic.IsPublic
        && !options.MembersOnly && options.ScopeOf(topic) != TopicScope.Cluster
        && ReachableAddress(options) is not null;

    private static string? ReachableAddress(GossipOptions options) => options.Listen is null
        ? null
        : new[] { options.Listen, options.Advertise }.FirstOrDefault(IsBeyondLoopback);

    /// <summary>Says how the node meets peers on other machines; null if it does not.</summary>
    private static string? DescribeReach(GossipOptions options, bool hasPeerSources) =>
        ReachableAddress(options) is { } own ? $"can be reached at {own}"
        : options.Bootstrap.FirstOrDefault(IsBeyondLoopback) is { } other ? $"dials {other}"
        : options.Discovery.Multicast == MulticastMode.On ? "looks for peers on the LAN"
        : hasPeerSources ? "has a peer source"
        : options.Transport == TransportKind.WebSocket
            && (options.Listen is not null || options.Bootstrap.Count > 0)
            ? "uses WebSockets, which a proxy can forward to any machine"
        : null;

    private static bool IsBeyondLoopback(string? address) =>
        address is not null && HostAndPort.TryParse(address) is { IsOnLoopback: false };
}
