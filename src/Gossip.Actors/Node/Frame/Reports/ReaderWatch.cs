using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Frame.Reports;

/// <summary>
/// Finds the readers of a node that are stuck: those that wait at an unreadable message, and those
/// that make no progress although messages are waiting. Thread-safe.
/// </summary>
internal sealed class ReaderWatch(DeliveryWatermarks watermarks, TimeProvider time)
{
    /// <summary>A report comes at most two of these intervals late.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    /// <summary>The pages of all readers take about this part of the memory.</summary>
    private const int HeapDivisor = 32;

    private readonly ConcurrentDictionary<ReaderProgress, Watched> _readers = new();

    /// <summary>The newest reader of each name.</summary>
    private readonly ConcurrentDictionary<(ReaderKind, TopicName, string?), ReaderProgress> _named =
        new();

    private readonly Lock _checking = new();
    private long _added;
    private volatile int _count;

    /// <summary>The topics that the application has read since the node started.</summary>
    public ConcurrentDictionary<TopicId, bool> ReadTopics { get; } = new();

    /// <summary>The memory for the pages of all readers. Only tests change it.</summary>
    public long PagesBytesMax { get; set; } =
        GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / HeapDivisor;

    /// <summary>One reader's share of that memory.</summary>
    public long PageBytesMax => Math.Max(1, PagesBytesMax / Math.Max(1, _count));

    /// <summary>The running readers, the oldest first.</summary>
    public IEnumerable<ReaderStatus> All =>
        Running.OrderBy(reader => reader.Number).Select(reader => reader.Status);

    public Job Job =>
        Job.Every(CheckInterval, "reader-watch", "The node cannot detect stuck readers", Check);

    private IEnumerable<Watched> Running =>
        _readers.Select(reader => reader.Value).Where(reader => !reader.Progress.HasEnded);

    public IEnumerable<NodeProblem> FindProblems() =>
        Running.Select(reader => reader.Problem).OfType<NodeProblem>();

    /// <summary>Watches a reader that starts or restarts at a place, until it has ended.</summary>
    public void Add(ReaderProgress reader, TopicRef topic, MessageOffset start)
    {
        reader.StartAt(start);
        Add(reader, topic.Name, () => IsBehind(reader, topic.Id));
    }

    /// <summary>Watches a reader that decides itself whether work is waiting for it.</summary>
    public void Add(ReaderProgress reader, TopicName topic, Func<bool> hasWork)
    {
        var watched = _readers.GetOrAdd(
            reader, _ => new(reader, topic, hasWork, Interlocked.Increment(ref _added)));
        _named[watched.Key] = reader;
        _count = _readers.Count;
    }

    /// <summary>Returns the position that a running reader has reached, or 0.</summary>
    public long PositionOf(ReaderKind kind, TopicName topic, string name) =>
        _named.GetValueOrDefault((kind, topic, name)) is { HasEnded: false } reader
            ? reader.Now.Offset.Position
            : 0;

    public bool IsBehind(ReaderProgress reader, TopicId topic) =>
        watermarks.CountBetween(topic, reader.Now.Offset.Position, watermarks.Of(topic)) > 0;

    /// <summary>Samples the progress of all readers.</summary>
    public void Check()
    {
        lock (_checking)
        {
            foreach (var (progress, reader) in _readers)
            {
                if (progress.HasEnded)
                {
                    _readers.TryRemove(progress, out _);
                    _named.TryRemove(new(reader.Key, progress));
                }
                else
                {
                    reader.Check(time);
                }
            }

            _count = _readers.Count;
        }
    }

    /// <summary>Work has been waiting since a timestamp, at this count of steps.</summary>
    private sealed record Standstill(long Steps, long Since, bool IsReported = false);

    private sealed class Watched(
        ReaderProgress progress, TopicName topic, Func<bool> hasWork, long number)
    {
        private volatile Standstill? _standstill;

        public ReaderProgress Progress => progress;

        public (ReaderKind, TopicName, string?) Key => (progress.Kind, topic, progress.Name);

        public long Number => number;

        public ReaderStatus Status =>
            new(number, progress.Kind, topic, Name, progress.Now.Offset, Problem?.ToString());

        /// <summary>It clears as soon as the reader continues, without the next check.</summary>
        public NodeProblem? Problem => progress.Now switch
        {
            { BlockedAt: { } at } => Describe(
                NodeProblemCodes.MessageUnreadable,
                $"is waiting at an unreadable message, at position {at.Position}.{at.Index}.",
                progress.Kind.IsUnnamed
                    ? "Deploy a version that can read it, start the reader after it as the log "
                        + "explains, or set SubscribeOptions.OnUnreadable to Skip."
                    : "Deploy a version that can read it, or skip it as the log explains.",
                LogLevel.None),
            var now when _standstill is { IsReported: true } last && last.Steps == now.Steps
                && hasWork() => Describe(
                NodeProblemCodes.ReaderStuck,
                $"has made no progress for at least {progress.StuckAfter.TotalSeconds} seconds "
                + "although messages are waiting.",
                progress.Kind.Remedy,
                LogLevel.Warning),
            _ => null,
        };

        private string Name => progress.Name ?? $"#{number}";

        public void Check(TimeProvider clock)
        {
            var now = progress.Now;
            var last = _standstill;
            if (now.BlockedAt is not null || !hasWork())
            {
                _standstill = null;
            }
            else if (last is null || last.Steps != now.Steps)
            {
                _standstill = new(now.Steps, clock.GetTimestamp());
            }
            else if (!last.IsReported && progress.StuckAfter != Timeout.InfiniteTimeSpan
                && clock.GetElapsedTime(last.Since) >= progress.StuckAfter)
            {
                _standstill = last with { IsReported = true };
            }
        }

        private NodeProblem Describe(string code, string state, string remedy, LogLevel level) =>
            new(code, $"{progress.Kind.Title} '{Name}' of '{topic}' {state}", remedy)
            {
                Topic = topic.Value,

                // Only subscriptions, actors and outboxes have names that are unique in a topic.
                Subject = $"{progress.Kind.Noun}/{(progress.Kind.IsUnnamed ? $"#{number}" : Name)}",
                StartLevel = level,
            };
    }
}

/// <summary>A running reader, whose number is unique on its node. A stuck one has a fault.
/// </summary>
internal sealed record ReaderStatus(
    long Number, ReaderKind Kind, TopicName Topic, string Name, MessageOffset Offset, string? Fault)
{
    public Backlog? Backlog { get; init; }
}
