namespace Gossip.Actors.Protocol.Peers;

/// <summary>Keeps one link per peer: both sides end the same one of two.</summary>
internal static class DuplicateLinks
{
    public const string AlreadyConnected = "already connected";

    /// <summary>True for the same process, or a new one at the address of an old one.</summary>
    public static bool IsSamePlace(Peer one, Peer other) => one.Did.Equals(other.Did)
        && (one.Instance == other.Instance
            || (one.ListenAddress.Length > 0 && one.ListenAddress == other.ListenAddress));

    /// <summary>
    /// Ends one of two links with a peer. Both sides decide alike: the link that the smaller DID
    /// dialled stays; of two processes with one key, that of the smaller instance.
    /// </summary>
    public static void EndOne(
        LocalNode self, Link older, Peer old, Link newer, Peer peer, Outbox outbox)
    {
        if (old.Instance != peer.Instance)
        {
            End(older, "its process was replaced by a new one", outbox);
            return;
        }

        var (olderIsOurs, newerIsOurs) = (old.DialedAddress != null, peer.DialedAddress != null);
        if (olderIsOurs == newerIsOurs)
        {
            // The side that dialled twice ends the second link; the other side does not.
            if (newerIsOurs)
            {
                End(newer, AlreadyConnected, outbox);
            }

            return;
        }

        var oursStays = (self.Did, self.Instance).CompareTo((peer.Did, peer.Instance)) < 0;
        End(oursStays == olderIsOurs ? newer : older, AlreadyConnected, outbox);
    }

    public static void End(Link link, string reason, Outbox outbox) =>
        outbox.Send(link, new GossipMessage.Goodbye(GoodbyeCode.Duplicate, reason));
}
