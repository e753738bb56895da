namespace Gossip.Actors.Features.Backlogs;

/// <summary>
/// Measures the <see cref="Backlog"/> of every kind of consumer. It works only on request, reads
/// one page at a time, and remembers the pages that it has counted. Thread-safe.
/// </summary>
internal sealed class BacklogCounter(
    StoreAccess storage, DeliveryWatermarks watermarks, NodeFacts facts, TimeProvider time)
{
    /// <summary>The pages that each count may read: enough for both ends of a backlog.</summary>
    private const int ReadsMin = 4;

    /// <summary>
    /// Further pages are read only during this part of each <see cref="Period"/>, so that long
    /// backlogs take at most a tenth of one thread, however slow the store is.
    /// </summary>
    private static readonly TimeSpan CountingTime = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>A status must still be available while the store hangs.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    /// <summary>Unused pages are kept for longer than the usual interval of a scrape.</summary>
    private static readonly TimeSpan KeepTime = TimeSpan.FromMinutes(10);

    private readonly SemaphoreSlim _turn = new(1);
    private readonly Dictionary<(TopicId Topic, string Consumer), Known> _known = [];
    private long? _periodStart;

    /// <summary>Counts the messages after a place; null if the store does not answer.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="consumer">A key that no other consumer of the topic has.</param>
    /// <param name="offset">The place before the first message that is not finished.</param>
    /// <param name="stop">Cancels the count.</param>
    public Task<Backlog?> MeasureAsync(
        TopicId topic, string consumer, MessageOffset offset, CancellationToken stop) =>
        offset.Position >= watermarks.Of(topic)
            ? Task.FromResult<Backlog?>(Backlog.None)
            : MeasureAsync(
                (mayRead, token) =>
                    Recall<ReaderBacklog>(
                        topic, consumer, () => new(storage.Store, watermarks, topic))
                    .CountAsync(offset, mayRead, token),
                stop);

    /// <summary>Counts the messages in a set; null if the store does not answer.</summary>
    public Task<Backlog?> MeasureAsync(
        GroupId group, MessageFrontier waiting, CancellationToken stop) =>
        waiting.IsEmpty
            ? Task.FromResult<Backlog?>(Backlog.None)
            : MeasureAsync(
                (mayRead, token) =>
                    Recall<GroupBacklog>(
                        group.Topic, $"group {group.Name}",
                        () => new(storage.Store, facts, group))
                    .CountAsync(waiting, mayRead, token),
                stop);

    private async Task<Backlog?> MeasureAsync(
        Func<Func<bool>, CancellationToken, Task<BacklogCount>> count, CancellationToken stop)
    {
        using var timeout = new CancellationTokenSource(WaitMax, time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop, timeout.Token);
        try
        {
            return await storage.AskAsync(_ => CountInTurnAsync(count, ended.Token))
                .WaitAsync(ended.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is GossipException
            || (e is OperationCanceledException && !stop.IsCancellationRequested))
        {
            // The store reports its own faults.
            return null;
        }
    }

    private async Task<Backlog> CountInTurnAsync(
        Func<Func<bool>, CancellationToken, Task<BacklogCount>> count, CancellationToken stop)
    {
        await _turn.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            var start = BeginPeriodIfDue();
            var reads = 0;
            var counted = await count(
                () => ++reads <= ReadsMin || time.GetElapsedTime(start) < CountingTime, stop)
                .ConfigureAwait(false);
            return counted.ToBacklog(time.GetUtcNow().ToUnixTimeMilliseconds());
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Returns the timestamp at which the current period began.</summary>
    private long BeginPeriodIfDue()
    {
        if (_periodStart is { } start && time.GetElapsedTime(start) < Period)
        {
            return start;
        }

        foreach (var (key, known) in _known)
        {
            if (time.GetElapsedTime(known.UsedAt) > KeepTime)
            {
                _known.Remove(key);
            }
        }

        _periodStart = time.GetTimestamp();
        return _periodStart.Value;
    }

    /// <summary>An erasure or a withdrawal can change any page, so the count starts over.</summary>
    private T Recall<T>(TopicId topic, string consumer, Func<T> create)
        where T : class
    {
        var removals = watermarks.RemovalsOf(topic);
        var pages = _known.GetValueOrDefault((topic, consumer)) is { Pages: T kept } known
            && known.Removals == removals
            ? kept
            : create();
        _known[(topic, consumer)] = new(pages, removals, time.GetTimestamp());
        return pages;
    }

    private sealed record Known(object Pages, long Removals, long UsedAt);
}
