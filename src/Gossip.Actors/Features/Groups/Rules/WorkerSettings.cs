using System.Collections.Immutable;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>The settings of one worker; see <c>ConsumerGroupOptions</c>.</summary>
internal sealed record WorkerSettings(string Name)
{
    /// <summary>A dead worker's buckets move in this time, and a pause survives it.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(10);

    public static readonly TimeSpan TimeoutMax = GroupReportFormat.DurationMax;

    /// <summary>How long a message is retried by default: an outage may last through a night.
    /// </summary>
    public static readonly TimeSpan RetryTime = TimeSpan.FromHours(12);

    /// <summary>
    /// By default, a message gets at least so many attempts, even if its group was stopped for most
    /// of the retry time. It may also end its process so often.
    /// </summary>
    public const int AttemptsMin = 10;

    /// <summary>Bounds the cost of a sum. So many default delays take many hours.</summary>
    private const int DelaysSummedMax = 1000;

    public TimeSpan StuckAfter { get; init; } = ReaderProgress.DefaultStuckAfter;

    /// <summary>Differs for each start of the worker's node, and is never 0.</summary>
    public ulong Run { get; init; } = 1;

    /// <summary>The name of the worker's node; null if it has none.</summary>
    public string? NodeName { get; init; }

    public bool StartsPaused { get; init; }

    /// <summary>Returns the <see cref="GroupStall.Label"/> of a message.</summary>
    public Func<Payload, string> LabelOf { get; init; } = static _ => "";

    public bool RunsOnOneNode { get; init; }

    public ImmutableArray<string> Pinned { get; init; } = [];

    public PayloadFilter? Filter { get; init; }

    public TypeSelection Types { get; init; } = TypeSelection.All;

    /// <summary>Whether a new group begins somewhere else than at the oldest message.</summary>
    public bool HasStart { get; init; }

    /// <summary>Whether the application has chosen the start, even if it is the default.</summary>
    public bool IsStartGiven { get; init; }

    /// <summary>What the worker records in its group; null unless it is registered.</summary>
    public GroupOwner? Owner { get; init; }

    /// <summary>The handlers of a pattern; null if the worker has its own.</summary>
    public HandlerPool? SharedPool { get; init; }

    /// <summary>
    /// A bucket with fewer bytes asks for a page, and they last for the time that this takes. A
    /// pattern can have 1,000 topics, and its handlers serve the others meanwhile.
    /// </summary>
    public long ReadAheadBytes => SharedPool is null ? 2 * 1024 * 1024 : 128 * 1024;

    public required TimeSpan Timeout { get; init; }

    public required TimeSpan JoinTimeout { get; init; }

    /// <summary>Null to retry for <see cref="RetryTime"/>.</summary>
    public required int? AttemptsMax { get; init; }

    /// <summary>The number of handlers that can run at once.</summary>
    public required int Handlers { get; init; }

    /// <summary>The number of messages that a handler takes in one call.</summary>
    public int BatchSize { get; init; } = 1;

    /// <summary>How long a message may wait for others to fill a batch.</summary>
    public TimeSpan BatchWait { get; init; }

    public required TimeSpan RetryDelay { get; init; }

    public required TimeSpan RetryDelayMax { get; init; }

    /// <summary>How long another worker may take to restart: a minute by default.</summary>
    public TimeSpan RestartTime => 6 * Timeout;

    /// <summary>
    /// How long all other messages wait for a suspect, and a suspect for a running handler: a
    /// minute by default, after which the handler may never return.
    /// </summary>
    public TimeSpan AloneTime => 6 * Timeout;

    /// <summary>Ten statuses can be late before the others take the worker for dead.</summary>
    public TimeSpan Heartbeat => Timeout / 10;

    /// <summary>A hash of the settings on which all workers of a group must agree.</summary>
    public ulong Rules => Buckets.HashOf(string.Join(
        '\n',
        Pinned.Distinct().Order(StringComparer.Ordinal)
            .Prepend($"{(RunsOnOneNode ? "1" : "")}{Filter}")));

    /// <summary>The delay doubles with each attempt that has failed.</summary>
    public TimeSpan DelayAfter(int attempts) =>
        Backoff.Delay(RetryDelay, attempts - 1, RetryDelayMax);

    /// <summary>The least time between the first attempt and the given one.</summary>
    public TimeSpan DelaysBefore(int attempt) => TimeSpan.FromTicks(Enumerable
        .Range(1, Math.Clamp(attempt - 1, 0, DelaysSummedMax))
        .Sum(failed => DelayAfter(failed).Ticks));
}
