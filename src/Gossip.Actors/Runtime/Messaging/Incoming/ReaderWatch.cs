using System.Collections.Concurrent;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Finds the readers of a node that are stuck: those that wait at an unreadable message, and those
/// that make no progress although messages are waiting. Thread-safe.
/// </summary>
internal sealed partial class ReaderWatch(DeliveryWatermarks watermarks, TimeProvider time)
{
    /// <summary>People read the list, and one cause can stop hundreds of readers.</summary>
    private const int FaultsMax = 10;

    /// <summary>A report comes at most two of these intervals late.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<ReaderProgress, Watched> _readers = new();
    private readonly ConcurrentDictionary<Failure, bool> _failures = new();
    private readonly Lock _checking = new();
    private long _added;

    /// <summary>The running readers, the oldest first.</summary>
    public IEnumerable<ReaderStatus> All =>
        from reader in _readers.Values
        where !reader.Progress.HasEnded
        orderby reader.Number
        select reader.Status;

    /// <summary>Describes the readers that are stuck.</summary>
    public IEnumerable<string> Faults => Shorten(
        _failures.Keys.Select(failure => failure.Text)
            .Concat(All.Select(reader => reader.Fault)).OfType<string>(),
        "readers are stuck");

    /// <summary>Replaces the end of a long list of faults by their number.</summary>
    public static IEnumerable<string> Shorten(IEnumerable<string> faults, string whatIsCounted)
    {
        var all = faults.ToList();
        return all.Count <= FaultsMax
            ? all
            : all.Take(FaultsMax).Append($"In total, {all.Count} {whatIsCounted}.");
    }

    /// <summary>Watches a reader that starts or restarts at a place, until it has ended.</summary>
    public void Add(ReaderProgress reader, TopicRef topic, MessageOffset start)
    {
        reader.StartAt(start);
        Add(reader, topic.Name, () => IsBehind(reader, topic.Id));
    }

    /// <summary>Watches a reader that decides itself whether work is waiting for it.</summary>
    public void Add(ReaderProgress reader, TopicName topic, Func<bool> hasWork) =>
        _readers.GetOrAdd(
            reader, _ => new(reader, topic, hasWork, Interlocked.Increment(ref _added)));

    /// <summary>Lets a reader report why it cannot run, until the result is disposed of.</summary>
    public Failure TrackFailure()
    {
        var failure = new Failure(this);
        _failures[failure] = true;
        return failure;
    }

    /// <summary>Returns the position that a running reader has reached, or 0.</summary>
    public long PositionOf(ReaderKind kind, TopicName topic, string name) => _readers
        .Where(r => r.Key.Name == name && r.Key.Kind == kind && !r.Key.HasEnded)
        .Select(reader => reader.Value.Status)
        .FirstOrDefault(reader => reader.Topic == topic)?.Offset.Position ?? 0;

    public bool IsBehind(ReaderProgress reader, TopicId topic) =>
        watermarks.CountBetween(topic, reader.Now.Offset.Position, watermarks.Of(topic)) > 0;

    public async Task RunAsync(ILogger logger, CancellationToken stop)
    {
        while (true)
        {
            await Task.Delay(CheckInterval, time, stop).ConfigureAwait(false);
            Check(logger);
        }
    }

    /// <summary>Samples all readers, and logs those that have stalled or continued.</summary>
    public void Check(ILogger logger)
    {
        lock (_checking)
        {
            foreach (var (progress, reader) in _readers)
            {
                if (progress.HasEnded)
                {
                    _readers.TryRemove(progress, out _);
                }
                else
                {
                    reader.Check(time, logger);
                }
            }
        }
    }

    [LoggerMessage(740, LogLevel.Warning, "{Fault}")]
    private static partial void LogStalled(ILogger logger, string fault);

    [LoggerMessage(741, LogLevel.Information, "{Reader} is making progress again.")]
    private static partial void LogContinued(ILogger logger, string reader);

    internal sealed class Failure(ReaderWatch watch) : IDisposable
    {
        /// <summary>Null while the reader runs.</summary>
        public string? Text { get; set; }

        public void Dispose() => watch._failures.TryRemove(this, out _);
    }

    /// <summary>Work has been waiting since a timestamp, at this count of steps.</summary>
    private sealed record Standstill(long Steps, long Since, bool IsReported = false);

    private sealed class Watched(
        ReaderProgress progress, TopicName topic, Func<bool> hasWork, long number)
    {
        private volatile Standstill? _standstill;

        public ReaderProgress Progress => progress;

        public long Number => number;

        public ReaderStatus Status =>
            new(number, progress.Kind, topic, Name, progress.Now.Offset, Fault);

        private string Name => progress.Name ?? $"#{number}";

        private string Title => $"{progress.Kind.Title} '{Name}' of '{topic}'";

        private string Stalled =>
            $"{Title} has made no progress for at least {progress.StuckAfter.TotalSeconds} "
            + $"seconds although messages are waiting. {progress.Kind.Remedy}";

        /// <summary>It clears as soon as the reader continues, without the next check.</summary>
        private string? Fault => progress.Now switch
        {
            { BlockedAt: { } at } =>
                $"{Title} is waiting at an unreadable message, at position {at.Position}."
                + $"{at.Index}. Deploy a version that can read it, or skip it as the log explains.",
            var now when _standstill is { IsReported: true } last && last.Steps == now.Steps
                && hasWork() => Stalled,
            _ => null,
        };

        public void Check(TimeProvider clock, ILogger logger)
        {
            var now = progress.Now;
            var last = _standstill;
            if (last is { IsReported: true } && last.Steps != now.Steps)
            {
                var title = Title;
                LogContinued(logger, title);
            }

            // A reader at an unreadable message has logged the reason itself.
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
                LogStalled(logger, Stalled);
                _standstill = last with { IsReported = true };
            }
        }
    }
}

/// <summary>A running reader, whose number is unique on its node. A stuck one has a fault.
/// </summary>
internal sealed record ReaderStatus(
    long Number, ReaderKind Kind, TopicName Topic, string Name, MessageOffset Offset, string? Fault)
{
    public Backlog? Backlog { get; init; }
}
