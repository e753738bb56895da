namespace Gossip.Actors.Node.Peers;

/// <summary>
/// Reads the node's clock regularly, so that a gap means a pause, and stores its doubt.
/// </summary>
internal sealed class ClockUpkeep(NodeContext node, StoredClockDoubt stored)
{
    /// <summary>The next run recognizes a corrected clock by the last stored reading.</summary>
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromSeconds(30);

    private bool _isStored;

    /// <summary>The origins of the stored doubt, and when it was stored.</summary>
    private (long Origin, long Own, TimeSpan At)? _saved;

    /// <summary>Completes with the last write, after the node has begun to stop.</summary>
    public Task Ended { get; private set; } = Task.CompletedTask;

    /// <summary>Restores the doubt of the last run. Call it before anything uses the time.
    /// </summary>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    public async Task BeginAsync(NodeJobs jobs, CancellationToken stop)
    {
        jobs.Start(Job.Every(
            PauseHistory.BeatInterval, "pause-watch", "The node cannot notice pauses",
            () => node.Clock.Judge()));
        var text = await stored.ReadAsync(stop).ConfigureAwait(false);
        _isStored = text is not null;
        if (ClockDoubt.Parse(text) is { } doubt)
        {
            node.Clock.Restore(doubt);
        }

        // A job of its own, because a store that hangs must not look like a pause.
        Ended = jobs.Start(new(
            "clock-doubt", "The node cannot record whether it doubts its clock",
            _ => SaveIfChangedAsync())
        {
            Interval = PauseHistory.BeatInterval,
            Finish = SaveAsync,
        }).Ended;
    }

    private Task SaveIfChangedAsync()
    {
        var clock = node.Clock.Judge();
        var isCurrent = clock.IsInDoubt && _saved is var (origin, own, at)
            && ClockJudge.Agree(origin, clock.Origin)
            && ClockJudge.Agree(own, ClockJudge.OriginOf(clock.Reading))
            && clock.Reading.Elapsed - at < RenewalInterval;
        return isCurrent ? Task.CompletedTask : SaveAsync();
    }

    private async Task SaveAsync()
    {
        var clock = node.Clock.Judge();
        var doubt = node.Clock.DescribeDoubt();
        if (doubt is null && !_isStored)
        {
            return;
        }

        // A write that fails may still have been stored.
        _isStored = true;
        await stored.WriteAsync(doubt?.Format()).ConfigureAwait(false);
        _isStored = doubt is not null;
        _saved = _isStored
            ? (clock.Origin, ClockJudge.OriginOf(clock.Reading), clock.Reading.Elapsed)
            : null;
    }
}
