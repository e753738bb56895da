using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Creates the state machine of one actor at each start, the first and those after a fault, and
/// keeps what must survive a restart.
/// </summary>
/// <param name="id">Id of the state machine.</param>
/// <param name="name">Name of the actor, in its path.</param>
/// <param name="create">
/// Creates the state machine from the store alone, given its generation (1 is the first) and the
/// error that ended the previous one.
/// </param>
internal sealed class SupervisedMachine(
    MachineId id, string name, Func<long, Exception?, Task<IStateMachine>> create)
{
    public MachineId Id => id;

    public string Name => name;

    public Func<long, Exception?, Task<IStateMachine>> Create => create;

    public long Generation { get; set; }

    /// <summary>The error that ended the previous generation.</summary>
    public Exception? LastFault { get; set; }

    /// <summary>Why the state machine is not running, for people; null when it is.</summary>
    public volatile string? Fault;

    /// <summary>Wait before the next generation starts.</summary>
    public TimeSpan Wait { get; set; }

    public RestartBackoff Backoff { get; } = new();

    /// <summary>
    /// Completes when the first generation runs, or fails with the reason why it does not.
    /// </summary>
    public TaskCompletionSource Started { get; } =
        new(TaskCreationOptions.RunContinuationsAsynchronously);
}
