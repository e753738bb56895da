using Gossip.Actors;

namespace Gossip.Mqtt.Sessions;

/// <summary>How far a new subscription has got through the retained messages.</summary>
/// <param name="Subscription">The subscription.</param>
/// <param name="After">The last name that was read, which is empty at the beginning.</param>
internal sealed record RetainedScan(ClientSubscription Subscription, string After = "")
{
    /// <summary>
    /// The end of the topic when the scan began. The session's earlier messages go first. It is
    /// null for the scan of an earlier connection.
    /// </summary>
    public MessagePosition? Place { get; init; }
}
