using Gossip.Actors.Protocol.Peers;
using Gossip.AspNetCore.Contracts;

namespace Gossip.Host.Output;

/// <summary>Formats clock readings for people.</summary>
internal static class ClockText
{
    /// <summary>Formats how far the peer's clock is ahead of the node's, or behind it.</summary>
    public static string OffsetOf(PeerShape peer) => peer.ClockOffset switch
    {
        null => "-",

        // The estimate includes the delay of the hello, which is seconds on a busy machine.
        > -5000 and < 5000 => "<5s",
        { } offset => ClockOffsets.Show(offset),
    };
}
