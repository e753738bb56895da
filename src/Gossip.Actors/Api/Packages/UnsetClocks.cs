namespace Gossip.Actors.Api.Packages;

/// <summary>Recognizes the times of a device that has started in 1970 and not got the time.
/// </summary>
internal static class UnsetClocks
{
    /// <summary>Whether a time is so early that only a clock that was never set shows it.</summary>
    public static bool Show(DateTimeOffset time) =>
        ClockJudge.WasNeverSet(time.ToUnixTimeMilliseconds());
}
