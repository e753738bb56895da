namespace Gossip.Actors.Protocol.Peers;

/// <summary>Describes how far a peer's clock is from this node's.</summary>
internal static class ClockOffsets
{
    public const long MillisecondsMax = ClockJudge.Tolerance;

    /// <summary>Formats milliseconds with their sign, in the largest unit that fits.</summary>
    public static string Show(long offset)
    {
        var (unit, milliseconds) = Math.Abs(offset) switch
        {
            < 120_000 => ("s", 1000.0),
            < 7_200_000 => ("min", 60_000.0),
            < 172_800_000 => ("h", 3_600_000.0),
            _ => ("d", 86_400_000.0),
        };
        return $"{(long)Math.Round(offset / milliseconds):+0;-0}{unit}";
    }

    /// <summary>Returns null if the offset is unknown or small.</summary>
    public static string? Warning(string? peer, long? offset) =>
        offset is > MillisecondsMax or < -MillisecondsMax
            ? $"The clock of {peer} differs from this node's by {Show(offset.Value)}. Entries "
                + "still replicate, but delays and times to live depend on the clocks. Run a time "
                + "service on both machines."
            : null;
}
