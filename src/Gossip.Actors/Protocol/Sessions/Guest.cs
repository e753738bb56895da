namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// A peer that is not a cluster member, and may be connected only because of
/// <c>admit-invited</c>. Its session knows only the topics that concern it, so a hub's cost for
/// each site does not depend on the number of sites.
/// </summary>
internal sealed class Guest(Did peer, GossipOptions options)
{
    private readonly HashSet<TopicId> _invitations = [];

    /// <summary>Whether the settings name it, as those of a site name the hub.</summary>
    public bool IsListed { get; } = options.JoinOffersFrom.Contains(peer);

    public bool IsAdmitted => IsListed || _invitations.Count > 0;

    public void UpdateInvitation(Signal.TopicCarried carried)
    {
        if (carried.Invited?.Allow(peer) == true)
        {
            _invitations.Add(carried.Topic);
        }
        else if (carried.Invited is not null || carried.IsLeft)
        {
            _invitations.Remove(carried.Topic);
        }
    }

    /// <summary>
    /// As <see cref="IsConcernedWith"/>, but errs toward true instead of reading the session's
    /// state, so any thread may ask.
    /// </summary>
    public bool MayBeConcernedWith(Signal.TopicCarried carried) =>
        carried.Name.IsPublic || IsListed || carried.Invited?.Allow(peer) != false
        || carried.Notices?.ContainsKey(peer) == true;

    /// <summary>
    /// Whether the session needs to know a topic. <see cref="SharedTopics"/> still decides whether
    /// the peer may read it.
    /// </summary>
    public bool IsConcernedWith(Signal.TopicCarried carried) => carried.Name.IsPublic
        ? CompanionTopics.SourceOfRequests(carried.Name) is { } source
            ? IsListed || _invitations.Contains(source)
            : !options.GroupsMembersOnly && GroupId.SourceOf(carried.Name) is not null
        : IsListed || _invitations.Contains(carried.Topic)
            || carried.Notices?.ContainsKey(peer) == true;
}
