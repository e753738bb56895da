namespace Gossip.Crash;

/// <summary>A message that tells its handler what to do, and when to fail.</summary>
/// <param name="Number">The number of the message.</param>
/// <param name="DelayKey">The key of all its timers, which other scripts share.</param>
/// <param name="Steps">What each run of the handler does.</param>
internal sealed record SeatScript(long Number, string DelayKey, SeatStep[] Steps)
{
    public SeatInbox Inbox { get; init; }

    public SeatRetry Retry { get; init; }

    /// <summary>Decides which steps a run leaves out, and at which one it fails.</summary>
    public int Seed { get; init; }

    /// <summary>How many runs fail at the least, unless a fault interferes.</summary>
    public int Failures { get; init; }

    /// <summary>Whether the first attempt fails after the inbox has committed.</summary>
    public bool FailsLate { get; init; }
}

/// <summary>One call of a handler.</summary>
internal sealed record SeatStep(SeatAction Action)
{
    /// <summary>Whether it uses the context instead of <c>IGossipPublisher</c>.</summary>
    public bool UsesContext { get; init; }

    /// <summary>Steps with the same label publish equal messages.</summary>
    public int Label { get; init; }

    /// <summary>Whether its message differs between runs.</summary>
    public bool Varies { get; init; }

    /// <summary>Whether some runs leave it out.</summary>
    public bool IsOptional { get; init; }

    public TimeSpan Delay { get; init; }

    public SeatOutput OutputOf(long script, long run) => new(script, Label, Varies ? run : 0);
}

/// <summary>What a step publishes. Its run is 0 if all runs publish the same.</summary>
internal sealed record SeatOutput(long Script, int Label, long Run);

internal enum SeatAction
{
    Publish,
    SetTimer,
    CancelTimer,
    Save,
}

/// <summary>How a script gets into the transaction of the inbox.</summary>
internal enum SeatInbox
{
    None,
    UseInbox,
    HandleOnce,
}

/// <summary>Which middleware repeats a failed run, by its place in the registrations.</summary>
internal enum SeatRetry
{
    None,
    BeforeInbox,
    AfterInbox,
}
