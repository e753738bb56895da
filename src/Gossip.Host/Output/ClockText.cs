using Gossip.AspNetCore.Contracts;

namespace Gossip.Host.Output;

/// <summary>Formats clock readings for people.</summary>
internal static class ClockText
{
    /// <summary>Formats how far the peer's clock is ahead of the node's, or behind it.</summary>
    public static string OffsetOf(PeerShape peer)
    {
        var (unit, milliseconds) = Math.Abs(peer.ClockOffset ?? 0) switch
        {
            < 120_000 => ("s", 1000.0),
            < 7_200_000 => ("min", 60_000.0),
            < 172_800_000 => ("h", 3_600_000.0),
            _ => ("d", 86_400_000.0),
        };
        return peer.ClockOffset switch
        {
            null => "-",

            // The estimate includes the delay of the hello, which is seconds on a busy machine.
            > -5000 and < 5000 => "<5s",
            { } offset => $"{(long)Math.Round(offset / milliseconds):+0;-0}{unit}",
        };
    }
}
