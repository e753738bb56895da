namespace Gossip.Actors.Node.Jobs;

/// <summary>
/// Describes background work, which <see cref="NodeJobs"/> runs below the node's supervisor. The
/// function runs once, unless <see cref="Interval"/> or <see cref="NextChange"/> makes it one pass
/// of repeated work. It must not catch what it cannot handle: an exception is logged, listed as a
/// problem, and followed by another attempt.
/// </summary>
/// <param name="Name">The kind of job, as docs/internals/architecture.md lists it.</param>
/// <param name="Failure">
/// What does not work while the job fails, as a sentence without its period: "The node cannot …".
/// </param>
/// <param name="Run">Does the work, until it is done or the token is canceled.</param>
internal sealed record Job(string Name, string Failure, Func<CancellationToken, Task> Run)
{
    /// <summary>The topic, if the job works for only one.</summary>
    public string? Topic { get; init; }

    /// <summary>The consumer or other part for which the job works, if there can be several.
    /// </summary>
    public string? Owner { get; init; }

    public ProblemArea Area { get; init; }

    /// <summary>The code of the problem that a failure causes.</summary>
    public string ProblemCode { get; init; } = NodeProblemCodes.JobFailed;

    /// <summary>The wait before the first attempt.</summary>
    public TimeSpan FirstDelay { get; init; }

    /// <summary>
    /// An exception of the owner's own attempt. The job reports it, and begins with a retry.
    /// </summary>
    public Exception? FirstFailure { get; init; }

    /// <summary>The wait between the end of a pass and the next one.</summary>
    public TimeSpan? Interval { get; init; }

    /// <summary>
    /// Is called before each pass, and returns a task that completes when another pass is needed.
    /// </summary>
    public Func<Task>? NextChange { get; init; }

    /// <summary>
    /// Whether a pass can last indefinitely. It then recovers like a function that runs once.
    /// </summary>
    public bool HasLongPasses { get; init; }

    /// <summary>Replaces the growing wait after a failure, where a fixed one is promised.</summary>
    public TimeSpan? RetryDelay { get; init; }

    /// <summary>
    /// Selects the exceptions that are part of normal operation, for example while a topic is being
    /// left. The job is retried without a report.
    /// </summary>
    public Func<Exception, bool>? IsExpected { get; init; }

    /// <summary>Selects the exceptions that mean that the job is no longer needed.</summary>
    public Func<Exception, bool>? EndsOn { get; init; }

    /// <summary>
    /// Whether a function that runs once has got past its last failure. Without it, the job counts
    /// as recovered when it has run for longer than the attempt that failed. Repeated work needs
    /// neither, because a pass that succeeds shows it.
    /// </summary>
    public Func<bool>? HasRecovered { get; init; }

    /// <summary>Whether the job writes nothing, and is needed by a node that only shows a store.
    /// </summary>
    public bool ServesViewers { get; init; }

    /// <summary>Runs once after the last attempt, also when the node stops.</summary>
    public Func<Task>? Finish { get; init; }

    /// <summary>Null for the library's own jobs.</summary>
    public JobPackage? Package { get; init; }

    public bool IsRepeated => Interval is not null || NextChange is not null;

    /// <summary>Identifies the job within its topic.</summary>
    public string Subject => Owner is null ? Name : $"{Name}/{Owner}";

    /// <summary>Describes a pass that needs no waiting, and runs after each interval.</summary>
    public static Job Every(TimeSpan interval, string name, string failure, Action pass) => new(
        name,
        failure,
        _ =>
        {
            pass();
            return Task.CompletedTask;
        })
    {
        FirstDelay = interval,
        Interval = interval,
    };

    /// <summary>Adapts a last step that needs no waiting to <see cref="Finish"/>.</summary>
    public static Func<Task> Step(Action step) => () =>
    {
        step();
        return Task.CompletedTask;
    };
}
