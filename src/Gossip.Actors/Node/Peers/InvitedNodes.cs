namespace Gossip.Actors.Node.Peers;

/// <summary>The owners and members of the owned topics that this node has joined.</summary>
internal sealed class InvitedNodes
{
    private readonly HashSet<Did> _all = [];
    private readonly List<MemberView> _governed = [];

    public InvitedNodes(IEnumerable<PolicyView> policies)
    {
        foreach (var policy in policies)
        {
            _all.UnionWith(policy.Members.Select(m => m.Did).Append(policy.Owner).OfType<Did>());
            _governed.AddRange(policy.Members.Where(m => policy.MayGovern && !m.IsByTrust));
        }
    }

    /// <summary>
    /// The nodes to list even if they have never connected: those that were invited to a topic that
    /// this node governs. The members of a topic need not ever meet each other.
    /// </summary>
    public IEnumerable<RememberedPeer> Awaited =>
        _governed.Select(member => new RememberedPeer(member.Did) { Address = member.Address });

    public bool Contains(Did node) => _all.Contains(node);
}
