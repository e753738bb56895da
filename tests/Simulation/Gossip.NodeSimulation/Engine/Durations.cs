namespace Gossip.NodeSimulation;

/// <summary>Converts the seconds of a story to virtual time, which has whole milliseconds.
/// </summary>
internal static class Durations
{
    public static TimeSpan Seconds(this double seconds) =>
        TimeSpan.FromMilliseconds((long)Math.Round(seconds * 1000));

    public static TimeSpan Seconds(this int seconds) => TimeSpan.FromSeconds(seconds);
}
