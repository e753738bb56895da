namespace Gossip.Actors.Platform.Threading;

/// <summary>
/// A clock whose time of day a test can advance. A node reads the base clock and adds the advance
/// as a correction, so it sees neither a jump nor a pause, and no timeout ends.
/// </summary>
internal interface IAdvanceableClock
{
    TimeProvider Base { get; }

    long AdvanceMilliseconds { get; }
}
