using Gossip.Actors.Features.Fleets;

namespace Gossip.Actors.Features.Requests;

/// <summary>
/// Decides whose requests and replies count, and explains why a caller has found no responder.
/// <see cref="SharedTopics"/> decides which peers get them at all.
/// </summary>
internal sealed class RequestAccess(
    NodeContext node, CarriedTopics topics, NodeFacts facts, HubTopics hub, SiteRoster sites,
    Func<bool> expectsPeers)
{
    /// <summary>Whether this node has just started, and has yet to reach its first peer.</summary>
    public bool IsConnecting => facts.Connected.IsEmpty
        && node.Now.Elapsed < node.Options.Times.CatchUpTimeout && expectsPeers();

    private Did Self => node.Self.Did;

    public bool IsConnected(Did other) =>
        other == Self || facts.Connected.Any(peer => peer.Did == other);

    /// <summary>Whether no other node can answer, now or soon.</summary>
    public bool IsAloneIn(JoinedTopic topic) => !IsConnecting && !HasPeerIn(topic);

    /// <summary>A writer can relay the messages of others, so the author counts too.</summary>
    public bool MayTakePart(JoinedTopic topic, Did author) =>
        topic.Name.IsPublic || topics.WritersOf(topic.Id).Allow(author);

    /// <summary>
    /// A site's topic serves both directions. A request of the hub is for the site, even if the hub
    /// has a responder for the same type, and the other way around.
    /// </summary>
    public bool MayAnswer(JoinedTopic topic, Did caller)
    {
        if (!IsSiteTopic(topic))
        {
            return true;
        }

        var hubNodes = sites.HubNodesOf(topic.Name);
        return hubNodes.Contains(caller) != hubNodes.Contains(Self);
    }

    /// <exception cref="GossipException">site-unknown.</exception>
    public void ThrowIfSiteWasRemoved(JoinedTopic topic)
    {
        if (IsSiteTopic(topic) && sites.HubNodesOf(topic.Name).Contains(Self)
            && sites.SiteNodesOf(topic.Name).Length == 0)
        {
            throw new GossipException(
                GossipErrorCodes.SiteUnknown,
                $"The site '{FleetTopics.SiteOf(topic.Name.Value)}' was removed, so it cannot "
                + "answer a request. To see all sites, run: gossip fleet list");
        }
    }

    /// <param name="topic">The topic of the request.</param>
    /// <param name="kind">Its kind.</param>
    /// <param name="advice">Replaces the general advice, if the search has shown more.</param>
    public GossipException ExplainMissingResponder(
        JoinedTopic topic, RequestKind kind, string? advice)
    {
        if (!MayTakePart(topic, Self))
        {
            return hub.PolicyOf(topic.Name)?.Owner is null
                ? new(
                    GossipErrorCodes.PolicyMissing,
                    $"This node has not received the policy of topic '{topic.Name}' yet.")
                : new(
                    GossipErrorCodes.WriteRefused,
                    $"Only the writers of topic '{topic.Name}' can send requests, and this node is "
                    + "not one of them. Ask the owner to invite it.");
        }

        return new GossipException(
            GossipErrorCodes.NoResponder,
            $"No responder of topic '{topic.Name}' takes {kind}, so the request was not started. "
            + (advice ?? AdviceFor(topic)));
    }

    private bool IsSiteTopic(JoinedTopic topic) =>
        FleetTopics.SiteOf(topic.Name.Value) is not null && hub.Contains(topic.Name);

    private bool HasPeerIn(JoinedTopic topic) => facts.Connected.Any(peer =>
        MayAnswer(topic, peer.Did)
        && (topic.Name.IsPublic ? peer.IsMember : MayTakePart(topic, peer.Did)));

    /// <summary>A peer on loopback can count as a member here, but not the other way around.
    /// </summary>
    private bool MayLackSecret(JoinedTopic topic) => topic.Name.IsPublic
        && node.Options is { HasMemberSecret: false, HasSeat: false } && !facts.Connected.IsEmpty
        && facts.ComparisonsOf(CompanionTopics.RequestsOf(topic.Id).Id).IsEmpty;

    private string AdviceFor(JoinedTopic topic) => DescribePeers(topic) + (MayLackSecret(topic)
        ? " This node has no member secret. If its peers have one, they do not accept it as a "
            + "cluster member and ignore its requests; set member-secret-file to the same secret."
        : "");

    private string DescribePeers(JoinedTopic topic)
    {
        if (HasPeerIn(topic))
        {
            return "Check that a connected node runs a responder for it.";
        }

        return !IsSiteTopic(topic)
            ? topic.Name.IsPublic
                ? "No cluster member is connected, and other peers cannot answer in a public topic."
                : "No other writer of the topic is connected."
            : sites.HubNodesOf(topic.Name).Contains(Self) ? "The site is not connected."
            : "The hub is not connected.";
    }
}
