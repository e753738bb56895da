namespace Gossip.Crash;

/// <summary>A publish, a timer or a cancellation of one run, and what was promised for it.
/// </summary>
internal sealed record ScriptCall(SeatScript Script, ScriptRun Run, int Index)
{
    public SeatStep Step => Script.Steps[Index];

    public bool IsOld => Run.Instance.IsOld;

    /// <summary>Whether it goes through the outbox. In 0.6.0, only the context's calls do.
    /// </summary>
    public bool IsRow => Step.UsesContext || (Script.Inbox != SeatInbox.None && !IsOld);

    /// <summary>Whether it must take effect, must not, or with null, may do either.</summary>
    public bool? TakesEffect { get; init; }

    public TimeSpan Began => Run.Began[Index];

    /// <summary>By when it had returned and committed, or null if that is unknown.</summary>
    public TimeSpan? Settled { get; init; }

    /// <summary>The earliest time at which its timer can be due.</summary>
    public TimeSpan Due => Began + Step.Delay;

    public SeatOutput? Output =>
        Step.Action == SeatAction.CancelTimer ? null : Step.OutputOf(Script.Number, Run.Id);

    /// <summary>Whether it certainly comes first. The rows of one run keep their order.</summary>
    public bool Precedes(ScriptCall other) => Settled < other.Began
        || (Run == other.Run && IsRow && other.IsRow && Index < other.Index);

    public override string ToString() =>
        $"{Step.Action} {Script.Number}.{Index} through the "
        + $"{(Step.UsesContext ? "context" : "publisher")} (inbox {Script.Inbox}, retry "
        + $"{Script.Retry}) by {Run.Instance} at {SeatClock.Format(Began)}"
        + TakesEffect switch { true => "", false => ", rolled back", null => ", uncertain" };
}
