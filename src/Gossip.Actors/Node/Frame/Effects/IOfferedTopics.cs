namespace Gossip.Actors.Node.Frame.Effects;

/// <summary>Joins the topics whose policies sessions receive.</summary>
internal interface IOfferedTopics
{
    /// <summary>Returns whether the topic is joined, so that the offer should go to it.</summary>
    Task<bool> JoinOfferedAsync(Did sender, GossipMessage.PolicyOffer offer);
}
