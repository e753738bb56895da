namespace Gossip.Crash;

/// <summary>The time during which an acknowledged call has committed.</summary>
internal readonly record struct SeatCall(TimeSpan Began, TimeSpan Returned)
{
    /// <summary>Describes a call that has just returned.</summary>
    public static SeatCall Since(TimeSpan began) => new(began, SeatClock.Now);
}
