using System.Diagnostics;

namespace Gossip.Crash;

/// <summary>The monotonic clock of Linux, which is the same in all processes of a trial.</summary>
internal static class SeatClock
{
    public static TimeSpan Now => Stopwatch.GetElapsedTime(0);

    /// <summary>Returns the time of day, as the logs of the instances show it.</summary>
    public static string Format(TimeSpan time) =>
        $"{TimeProvider.System.GetLocalNow() - (Now - time):HH:mm:ss.fff}";
}
