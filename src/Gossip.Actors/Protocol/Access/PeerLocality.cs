namespace Gossip.Actors.Protocol.Access;

/// <summary>
/// Where the peer of a link is: whether it says that it is in this node's region, and whether its
/// connection proved that it is a member.
/// </summary>
internal readonly record struct PeerLocality(bool IsInRegion, bool IsMember)
{
    /// <summary>The rule of scopes: whether a link to this peer may carry such a topic.</summary>
    public bool IsWithin(TopicScope scope) => scope switch
    {
        TopicScope.Global => true,
        TopicScope.Region => IsInRegion,
        TopicScope.Cluster => IsMember,
        _ => false,
    };
}
