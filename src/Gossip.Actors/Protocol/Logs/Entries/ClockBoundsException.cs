namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>A clock component outside 0 … 2^53. Nothing changed.</summary>
internal sealed class ClockBoundsException(string message)
    : ArgumentOutOfRangeException(null, message);
