namespace Gossip.Actors;

/// <summary>The options of a responder on this node.</summary>
public sealed record ResponderOptions
{
    /// <summary>
    /// The most requests that are answered at once, from 1 to 4,096. Further ones wait. The default
    /// of 32 stays below the size of a typical pool of database connections. With a pattern, it
    /// applies to all topics together.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">It is out of range.</exception>
    public int MaxConcurrency
    {
        get;
        init => field = value is >= 1 and <= 4096 ? value : throw new ArgumentOutOfRangeException(
            nameof(MaxConcurrency), value, "MaxConcurrency must be from 1 to 4,096.");
    } = 32;

    /// <summary>
    /// Selects requests by their subject, which is null if they have none. Callers send the others
    /// to another responder, or fail with no-responder. It must answer at once from memory, on any
    /// thread, and its answer may change. If it is null, all subjects are selected.
    /// </summary>
    public Func<string?, bool>? AcceptsSubject { get; init; }

    /// <summary>
    /// How long a stopping responder lets its handlers run before it cancels them, up to one hour.
    /// The default value of 10 seconds is the default timeout of a request, and grows to the node's
    /// <see cref="GossipTimeoutOptions.HandlerStopTimeout">time for handlers</see>. When the node
    /// shuts down, that time applies if it is shorter.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">It is negative, or too long.</exception>
    public TimeSpan LeaveTimeout
    {
        get;
        init => field = value >= TimeSpan.Zero && value <= GossipRequestOptions.TimeoutMax
            ? value
            : throw new ArgumentOutOfRangeException(
                nameof(LeaveTimeout), value, "LeaveTimeout must be from zero to one hour.");
    } = StopPlan.Default;

    /// <summary>
    /// While it returns true, the responder takes only those requests of its own node that have
    /// found no other responder.
    /// </summary>
    internal Func<bool>? IsOnStandby { get; init; }

    /// <summary>
    /// Returns the time that a stopping host gives its handlers, or null unless it waits for them.
    /// </summary>
    internal Func<TimeSpan?>? FindDrainTime { get; init; }

    /// <summary>Whether the handler only passes requests on, and so may use the node's error codes.
    /// </summary>
    internal bool IsRelay { get; init; }
}
