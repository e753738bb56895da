using System.Collections.Concurrent;

namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// Limits the memory of the publishes that have not ended. It refuses a call at once, because one
/// that waited would keep its messages. It also refuses calls for a full topic. Thread-safe.
/// </summary>
internal sealed class PublishBudget(
    TimeProvider time, CarriedTopics topics, NodeFacts facts, Publisher publisher)
{
    /// <summary>
    /// A message takes up to four times its size: as the caller's object, whose text is UTF-16, as
    /// its payload, and in its entry.
    /// </summary>
    private const int HeapDivisor = 8;

    /// <summary>Stands for the tasks and other objects of a message.</summary>
    private const int MessageBytes = 256;

    /// <summary>So few calls cannot fill the memory, and need not pay for a measurement.</summary>
    private const int UnmeasuredCallsMax = 16;

    private static readonly TimeSpan ProblemTime = TimeSpan.FromMinutes(1);

    /// <summary>The handlers that have a call running beyond the limit.</summary>
    private readonly ConcurrentDictionary<HandlerMessageIds, bool> _exceeding = new();

    private long _bytes;
    private int _refusableCalls;
    private long _refusals;
    private long _refusedAt;

    /// <summary>Follows the memory that the process may use. Only tests change it.</summary>
    public long BytesMax { get; set; } =
        GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / HeapDivisor;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Counts a call until the result is disposed of.</summary>
    /// <exception cref="GossipException">publishes-full, topic-full.</exception>
    public Reservation Reserve(TopicName topic, OutgoingBatch batch, CancellationToken stop)
    {
        var bytes = 0L;
        foreach (var message in batch.Messages)
        {
            bytes += SizeOf(message.Payload);
        }

        return Reserve(topic, bytes, batch.Options, stop);
    }

    /// <inheritdoc cref="Reserve(TopicName, OutgoingBatch, CancellationToken)"/>
    public Reservation Reserve(TopicName topic, Payload payload, CancellationToken stop) =>
        Reserve(topic, SizeOf(payload), PublishOptions.Default, stop);

    /// <summary>
    /// Counts a call that may wait before its messages are serialized. The publish that follows
    /// must be <see cref="PublishOptions.IsPaced"/>, so that it is not refused after all.
    /// </summary>
    /// <exception cref="GossipException">publishes-full, topic-full.</exception>
    public Reservation ReserveAhead(TopicName topic, Func<long> measure, CancellationToken stop)
    {
        var bytes = Volatile.Read(ref _refusableCalls) < UnmeasuredCallsMax ? 0 : measure();
        return Reserve(topic, bytes + MessageBytes, PublishOptions.Default, stop);
    }

    /// <summary>A caller that does not await its publishes would never learn of the loss.</summary>
    public IEnumerable<NodeProblem> FindProblems() =>
        Volatile.Read(ref _refusals) is > 0 and var count
        && time.GetElapsedTime(Volatile.Read(ref _refusedAt)) < ProblemTime
            ?
            [
                new(
                    NodeProblemCodes.PublishesRefused,
                    $"The node has refused publishes ({count} since its start), because the "
                    + "unfinished ones filled their share of the memory.",
                    "Await each publish, or limit how many run at once. If the application "
                    + "already does, check the store, or give the process more memory."),
            ]
            : [];

    private static long SizeOf(Payload payload) =>
        default(PayloadListSize).With([payload]).Bytes + MessageBytes;

    private Reservation Reserve(
        TopicName topic, long bytes, PublishOptions options, CancellationToken stop)
    {
        // The backplanes and the node's own topics have no caller that could try again.
        var isOwn = topic.IsInternal || topic.IsOfBackplane;
        var isRefusable = !options.IsPaced && !isOwn;

        // A handler that could not publish would never release the entries that fill the topic.
        if ((isRefusable || (options.IsRelayed && !isOwn))
            && facts.FullTopics.TryGetValue(topic, out var held)
            && HandlerMessageIds.Current is null)
        {
            throw HoldProblems.RefusalOf(held, topics);
        }

        HandlerMessageIds? handler = null;
        if (isRefusable && Bytes >= BytesMax && Volatile.Read(ref _refusableCalls) > 0)
        {
            // A handler that awaits its outputs must not fail because of another caller's flood.
            handler = HandlerMessageIds.Current;
            if (handler is null || !_exceeding.TryAdd(handler, true))
            {
                throw Refuse();
            }
        }

        // One large batch must not shut out all other callers.
        bytes = Math.Min(bytes, BytesMax / 2);
        Interlocked.Add(ref _bytes, bytes);
        Interlocked.Add(ref _refusableCalls, isRefusable ? 1 : 0);
        return new(this, topic, bytes, isRefusable, handler, stop);
    }

    private GossipException Refuse()
    {
        Volatile.Write(ref _refusedAt, time.GetTimestamp());
        Interlocked.Increment(ref _refusals);
        return new GossipException(
            GossipErrorCodes.PublishesFull,
            $"Nothing was published, because unfinished publishes already take {BytesMax} bytes, "
            + "an eighth of the memory that the process may use. Await some of them, and try "
            + "again.");
    }

    private void Release(Reservation call)
    {
        Interlocked.Add(ref _bytes, -call.Bytes);
        Interlocked.Add(ref _refusableCalls, call.IsRefusable ? -1 : 0);
        if (call.Handler is not null)
        {
            _exceeding.TryRemove(call.Handler, out _);
        }
    }

    /// <summary>A commit goes on without its caller, and keeps the messages.</summary>
    private async Task ReleaseAfterCommitAsync(Reservation call)
    {
        if (topics.Find(call.Topic) is { } topic)
        {
            await publisher.WaitForAnswerAsync(topic.Id).ConfigureAwait(false);
        }

        Release(call);
    }

    public readonly record struct Reservation(
        PublishBudget? Budget, TopicName Topic, long Bytes, bool IsRefusable,
        HandlerMessageIds? Handler, CancellationToken Stop) : IDisposable
    {
        public void Dispose()
        {
            if (Stop.IsCancellationRequested)
            {
                _ = Budget?.ReleaseAfterCommitAsync(this);
            }
            else
            {
                Budget?.Release(this);
            }
        }
    }
}
