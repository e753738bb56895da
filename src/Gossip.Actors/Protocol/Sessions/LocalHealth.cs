namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// Tells by a late timer that this node itself was held up: stopped, swapped out, overloaded. What
/// its peers sent in time may still wait to be read then, so they get their time once more. Source:
/// local health in Lifeguard (Dadgar et al., 2018).
/// </summary>
internal static class LocalHealth
{
    /// <summary>
    /// Timers are late by less on a busy machine, and peers always get a few seconds.
    /// </summary>
    private static readonly TimeSpan LatenessMax = TimeSpan.FromSeconds(1);

    public static bool WasHeldUp(TimeSpan due, TimeSpan now) => now - due > LatenessMax;
}
