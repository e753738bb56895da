using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>Joins the topics whose policies sessions receive.</summary>
internal interface IOfferedTopics
{
    /// <summary>Returns whether the topic is joined, so that the offer should go to it.</summary>
    Task<bool> JoinOfferedAsync(Did sender, GossipMessage.PolicyOffer offer);
}
