namespace Gossip.Actors.Features.Latest;

/// <summary>
/// Keeps a <see cref="LatestReader"/> up to date. A caller that finds it behind reads the new
/// entries itself, which saves a change of threads. Concurrent callers share a read.
/// </summary>
internal sealed class LatestFollower(
    LatestParts parts, TopicId topic, LatestReader reader, CancellationToken closed)
{
    private readonly Lock _gate = new();
    private Task _read = Task.CompletedTask;
    private volatile StatusView.Delivery? _applied;

    /// <summary>Whether all is applied that the node has delivered.</summary>
    public bool IsCurrent => HasApplied(parts.Watermarks.Of(topic));

    public bool HasApplied(long position) => _applied?.Position >= position;

    /// <summary>Completes when all is applied that the node had delivered before the call.
    /// </summary>
    /// <exception cref="GossipException">topic-unknown, store-…, stopped.</exception>
    public ValueTask CatchUpAsync(CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        ThrowIfClosed();
        var wanted = parts.Facts.DeliveryOf(topic);
        return wanted is not null && ReferenceEquals(wanted, _applied)
            ? default
            : ReadUpToAsync(wanted, stop);
    }

    /// <summary>Applies the new entries, so that watchers get them.</summary>
    public Task ApplyNewAsync(CancellationToken stop) => ReadUpToAsync(null, stop).AsTask();

    /// <exception cref="GossipException">topic-unknown, stopped.</exception>
    public void ThrowIfClosed()
    {
        if (closed.IsCancellationRequested)
        {
            parts.Storage.ThrowIfStopping();
            throw new GossipException(
                "topic-unknown",
                "This node has left the topic, or no longer keeps its latest values. Open the "
                + "topic again.");
        }
    }

    private async ValueTask ReadUpToAsync(StatusView.Delivery? wanted, CancellationToken stop)
    {
        await JoinOrStartReadAsync(out var isNew).WaitAsync(stop).ConfigureAwait(false);
        if (!isNew && !ReferenceEquals(wanted, _applied))
        {
            // That read began before this call, so it may have ended too early.
            await JoinOrStartReadAsync(out _).WaitAsync(stop).ConfigureAwait(false);
        }
    }

    private Task JoinOrStartReadAsync(out bool isNew)
    {
        TaskCompletionSource ended;
        lock (_gate)
        {
            isNew = _read.IsCompleted;
            if (!isNew)
            {
                return _read;
            }

            ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _read = ended.Task.ObserveFailure();
        }

        _ = ReadAsync().ContinueWith(
            ended.SetFromTask, default, TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        return ended.Task;
    }

    private async Task ReadAsync()
    {
        var removals = parts.Watermarks.RemovalsOf(topic) + parts.Watermarks.LossesOf(topic);
        var delivery = parts.Facts.DeliveryOf(topic) ?? throw CallErrors.Busy;
        try
        {
            await reader.ReadAsync(delivery, parts.Facts.Policies.Of(topic), removals, closed)
                .ConfigureAwait(false);
            _applied = delivery;
        }
        catch (Exception e) when (e is StoreException or OperationCanceledException)
        {
            ThrowIfClosed();
            throw CallErrors.Of(e);
        }
    }
}
