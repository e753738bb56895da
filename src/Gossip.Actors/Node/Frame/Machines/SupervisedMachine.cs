namespace Gossip.Actors.Node.Frame.Machines;

/// <summary>
/// What the actor of a state machine must remember through its restarts. As a message, it asks the
/// supervisor to start that actor.
/// </summary>
internal sealed class SupervisedMachine(MachineId id)
{
    public MachineId Id => id;

    public long Generation { get; set; }

    /// <summary>The error that ended the previous generation.</summary>
    public Exception? LastFault { get; set; }

    /// <summary>Whether a commit of any earlier generation may or may not have been written.
    /// </summary>
    public bool HasUncertainCommit { get; set; }

    /// <summary>Why the state machine is not running, for people; null when it is.</summary>
    public volatile string? Fault;

    /// <summary>Wait before the next generation starts.</summary>
    public TimeSpan Wait { get; set; }

    /// <summary>
    /// Whether <see cref="Started"/> waits through an outage. Its failure is final, which is right
    /// only while it also fails the start of the node.
    /// </summary>
    public bool StartsAfterOutage { get; set; }

    public LoggedFaults LoggedFaults { get; } = new();

    public RestartBackoff Backoff { get; } = new();

    /// <summary>
    /// Completes when the first generation runs, or fails with the reason why it does not.
    /// </summary>
    public TaskCompletionSource Started { get; } =
        new(TaskCreationOptions.RunContinuationsAsynchronously);
}
