using System.Text;
using Gossip.Actors.Features.Groups.Formats;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors;

/// <summary>The options of this node's worker in a consumer group.</summary>
public sealed record ConsumerGroupOptions
{
    internal const int BatchSizeLimit = 10_000;

    /// <summary>Equals <see cref="StartAt.Beginning"/>, but is another object.</summary>
    internal static readonly StartAt NoStart = new StartAt.Oldest();

    /// <summary>
    /// The most handlers that run at once on this node, each for another key: 1 to 64. The
    /// default of 8 stays well below the size of a typical pool of database connections. With a
    /// pattern, it applies to all topics together.
    /// </summary>
    public int MaxConcurrency { get; init; } = 8;

    /// <summary>
    /// The most messages that an <see cref="IBatchHandler{T}"/> gets in one call: 1 to 10,000.
    /// Other handlers ignore it.
    /// </summary>
    public int MaxBatchSize { get; init; } = 100;

    /// <summary>
    /// How long a message waits for others to fill the batch of an <see cref="IBatchHandler{T}"/>:
    /// at most half of <see cref="StuckAfter"/>. With zero, no message waits.
    /// </summary>
    public TimeSpan MaxBatchWait { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The number of attempts after which a failing message becomes a dead letter. Without a value,
    /// a message is retried for twelve hours, so that an outage makes no dead letters. Time and
    /// count survive restarts, and move with the message. A message that ends its process is found
    /// after two such ends. Each further one counts as an attempt, and by default the tenth is the
    /// last.
    /// </summary>
    public int? MaxAttempts { get; init; }

    /// <summary>
    /// Selects the exceptions that make a message a dead letter at once, besides
    /// <see cref="PermanentFailureException"/>. It gets the exception as it was thrown, and must be
    /// thread-safe. If it throws, the message is retried.
    /// </summary>
    public Func<Exception, bool>? IsPermanentFailure { get; init; }

    /// <summary>The delay after the first failure. It doubles with each further one.</summary>
    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The longest delay between two attempts.</summary>
    public TimeSpan MaxRetryDelay { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Whether one worker handles all messages, one at a time and in causal order, while the others
    /// stand by. All workers of a group must have the same value.
    /// </summary>
    public bool RunOnOneNode { get; init; }

    /// <summary>
    /// Selects the messages that the group handles. All others count as handled. All workers of a
    /// group must have the same filter: while they differ, a worker waits at a message that it does
    /// not select, so that no message is taken from a worker that wants it.
    /// </summary>
    public MessageSelector? Filter { get; init; }

    /// <summary>
    /// Where the group begins if no member knows it yet. The default is the oldest message.
    /// <see cref="StartAt.Now"/> means the moment at which this worker joins. If the group turns
    /// out to exist on a member that could not be reached, its progress counts instead. Without
    /// a value, a registered group waits if it appears to be another one under a new name.
    /// </summary>
    public StartAt Start { get; init; } = NoStart;

    /// <summary>
    /// The <see cref="GossipOptions.ApplicationName"/> from which a registered group moves to this
    /// application, with its progress. Workers of both applications share the messages until a
    /// worker of this one starts without this option.
    /// </summary>
    public string? FormerApplicationName { get; init; }

    /// <summary>
    /// Whether a message that names no type, or one that this node has not registered, counts as
    /// handled. By default it is retried and becomes a dead letter, so that a later version can
    /// handle it. A message of a registered type that cannot be read is never skipped.
    /// </summary>
    public bool SkipUnknownTypes { get; init; }

    /// <summary>
    /// Whether this worker takes no message until it is resumed by its name, with
    /// <see cref="ConsumerGroups.ResumeAsync"/>. Without a value,
    /// <see cref="GossipOptions.StartWorkersPaused"/> decides.
    /// </summary>
    public bool? StartPaused { get; init; }

    /// <summary>
    /// The name of this worker. The default is the node's DID, in whose place displays show the
    /// <see cref="GossipOptions.NodeName"/>.
    /// </summary>
    public string? WorkerName { get; init; }

    /// <summary>
    /// The names of a fixed set of workers, or none. Each bucket then belongs to one of them and
    /// waits while that one is away, so a partition causes no duplicates. All workers of a group
    /// must have the same set.
    /// </summary>
    public IReadOnlyList<string> PinnedWorkers { get; init; } = [];

    /// <summary>
    /// The silence after which the others take over this worker's buckets. The default of 10
    /// seconds is longer than a normal pause of a process or a network.
    /// </summary>
    public TimeSpan WorkerTimeout { get; init; } = WorkerSettings.DefaultTimeout;

    /// <summary>
    /// The longest time for which a new worker waits for word from a running one. The default of 5
    /// seconds lets a node that has just started connect to its peers. If all members share one
    /// database, the worker waits only until the other running instances have answered.
    /// </summary>
    public TimeSpan JoinTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long a leaving worker lets its handlers run before it cancels them. The default value of
    /// 10 seconds grows to the node's <see cref="GossipTimeoutOptions.HandlerStopTimeout">time for
    /// handlers</see>. When the node shuts down, that time applies if it is shorter.
    /// </summary>
    public TimeSpan LeaveTimeout { get; init; } = StopPlan.Default;

    /// <summary>
    /// The time after which a fetched message that was not acknowledged counts as failed. It does
    /// not apply to a handler, which may run as long as it needs.
    /// <see cref="Timeout.InfiniteTimeSpan"/> turns it off.
    /// </summary>
    public TimeSpan AckTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The time without progress after which a bucket is reported as stuck, and the node as
    /// degraded. Nothing is canceled. The default of 45 seconds reports a stall within a minute;
    /// raise it if a handler may take longer. <see cref="Timeout.InfiniteTimeSpan"/> turns it off.
    /// </summary>
    public TimeSpan StuckAfter { get; init; } = ReaderProgress.DefaultStuckAfter;

    /// <inheritdoc cref="WorkerSettings.Owner"/>
    internal GroupOwner? Owner { get; init; }

    /// <summary>Whether the handler takes batches.</summary>
    internal bool IsBatched { get; init; }

    /// <exception cref="ArgumentException">An option is not valid.</exception>
    internal WorkerSettings ToSettings(Did self)
    {
        var name = WorkerName ?? self.ToString();
        Require(MaxConcurrency is >= 1 and <= Buckets.Count, "MaxConcurrency must be 1 to 64.");
        Require(Start is not null, "Start must not be null.");
        Require(MaxAttempts is null or >= 1, "MaxAttempts must be at least 1.");
        RequireTime(RetryDelay, 0, nameof(RetryDelay));
        RequireTime(MaxRetryDelay, 1, nameof(MaxRetryDelay));
        RequireTime(WorkerTimeout, 100, nameof(WorkerTimeout));
        RequireTime(JoinTimeout, 0, nameof(JoinTimeout));
        RequireTime(LeaveTimeout, 0, nameof(LeaveTimeout));
        if (AckTimeout != Timeout.InfiniteTimeSpan)
        {
            RequireTime(AckTimeout, 1, nameof(AckTimeout));
        }

        Require(
            StuckAfter > TimeSpan.Zero || StuckAfter == Timeout.InfiniteTimeSpan,
            $"StuckAfter must be positive or infinite, not {StuckAfter}.");
        Require(MaxBatchSize is >= 1 and <= BatchSizeLimit, "MaxBatchSize must be 1 to 10,000.");
        RequireTime(MaxBatchWait, 0, nameof(MaxBatchWait));
        Require(
            !IsBatched || StuckAfter == Timeout.InfiniteTimeSpan || MaxBatchWait <= StuckAfter / 2,
            $"MaxBatchWait must be at most half of StuckAfter, which is {StuckAfter}.");
        Require(
            name.Length > 0 && PublishKey.IsText(name) && !name.Any(char.IsControl)
                && Encoding.UTF8.GetByteCount(name) <= GroupStatusFormat.WorkerNameBytesMax,
            $"WorkerName must be 1 to {GroupStatusFormat.WorkerNameBytesMax} bytes of text.");
        Require(
            PinnedWorkers.Count == 0 || PinnedWorkers.Contains(name),
            $"PinnedWorkers must contain the WorkerName, '{name}'.");
        return new(name)
        {
            RunsOnOneNode = RunOnOneNode,
            Pinned = [.. PinnedWorkers],
            Filter = Filter?.ToFilter(),
            HasStart = Start is not StartAt.Oldest,
            IsStartGiven = !ReferenceEquals(Start, NoStart),
            Owner = Owner,
            Timeout = WorkerTimeout,
            JoinTimeout = JoinTimeout,
            StuckAfter = StuckAfter == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : StuckAfter,
            AttemptsMax = MaxAttempts,
            Handlers = MaxConcurrency,
            BatchSize = IsBatched ? MaxBatchSize : 1,
            BatchWait = IsBatched ? MaxBatchWait : TimeSpan.Zero,
            RetryDelay = RetryDelay,
            RetryDelayMax = MaxRetryDelay,
        };
    }

    private static void RequireTime(TimeSpan time, int millisecondsMin, string name) => Require(
        time.TotalMilliseconds >= millisecondsMin && time <= WorkerSettings.TimeoutMax,
        $"{name} must be between {millisecondsMin} ms and one hour, not {time}.");

    private static void Require(bool isValid, string rule)
    {
        if (!isValid)
        {
            throw new ArgumentException($"The options of a consumer group are not valid: {rule}");
        }
    }
}
