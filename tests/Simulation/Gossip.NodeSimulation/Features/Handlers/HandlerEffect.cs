namespace Gossip.NodeSimulation;

internal enum EffectKind
{
    Row,
    Count,
    Output,
    Timer,
    Cancellation,
}

/// <summary>What the manual promises for an effect, given what has happened so far.</summary>
internal enum Promise
{
    /// <summary>Its transaction has not committed, or its change was not saved.</summary>
    Absent,

    /// <summary>
    /// A direct call has not returned, or a handler without the inbox has saved the context in
    /// which a failed run had left it.
    /// </summary>
    Either,

    Present,
}

/// <summary>One thing that a handler or its middleware has asked for.</summary>
internal sealed class HandlerEffect(HandlerAttempt attempt, EffectKind kind, string marker)
{
    public HandlerAttempt Attempt => attempt;

    public EffectKind Kind => kind;

    /// <summary>The content of a message, or the key of a row. Equal outputs share it.</summary>
    public string Marker => marker;

    /// <summary>The delay key of a timer or a cancellation.</summary>
    public string? Key { get; init; }

    /// <summary>Whether it goes to the node at once, instead of through the database.</summary>
    public bool IsDirect { get; init; }

    public int Run { get; } = attempt.Run;

    public TimeSpan CalledAt { get; } = attempt.World.Now;

    /// <summary>The errors of its node's clock, with and without the node's correction.</summary>
    public List<TimeSpan> ClockErrors { get; } = [];

    public Promise Promise { get; set; }

    /// <summary>When the direct call returned, or the database committed it.</summary>
    public TimeSpan? StoredAt { get; set; }

    public bool IsOfFailedRun { get; set; }

    public TimeSpan DueAt => CalledAt + attempt.Input.Step.Duration("delay");

    public override string ToString() =>
        $"{marker} ({(IsDirect ? "direct" : "in the context")} at {attempt.Instance}, "
        + $"{CalledAt.TotalSeconds:F3})";
}
