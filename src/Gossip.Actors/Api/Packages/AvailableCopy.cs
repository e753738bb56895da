namespace Gossip.Actors.Api.Packages;

/// <summary>
/// The rule <c>available</c> of the MQTT listener and the outboxes: a write waits for one peer
/// while a peer that counts as a copy is connected, and otherwise for none.
/// </summary>
internal static class AvailableCopy
{
    /// <summary>A peer that has failed unnoticed must not hold up later writes for long.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns the same options, with a wait for that peer.</summary>
    public static PublishOptions Await(PublishOptions options) =>
        options with { Acks = Acks.Peers(1), AcksTimeout = Timeout };

    /// <summary>Whether an outbox has to wait for such a peer. The topic need not be joined.
    /// </summary>
    public static bool IsNeeded(GossipNode node, string topic)
    {
        try
        {
            // A shared database is the copy.
            return !node.Options.HasSeat && node.Resolve(topic).Name is { IsInMemory: false } name
                && node.ExpectsCopy(name);
        }
        catch (Exception e) when (e is GossipException or ArgumentException)
        {
            // The publish reports a name that the node cannot resolve.
            return false;
        }
    }
}
