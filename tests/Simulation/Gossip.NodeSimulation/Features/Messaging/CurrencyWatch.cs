namespace Gossip.NodeSimulation;

/// <summary>
/// A node that reports good health delivers what the members in its reach have stored. Its own
/// messages are handled, also while other workers are away.
/// </summary>
internal sealed class CurrencyWatch(TopicFeature topic, WorkerGroup group, Instance instance)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>A node is behind after 10 seconds, and its health is read every 5 seconds.
    /// </summary>
    private static readonly TimeSpan NoticeTime = TimeSpan.FromSeconds(20);

    /// <summary>The time for a takeover, and for the earlier messages of a partition key.</summary>
    private static readonly TimeSpan HandlingTime = TimeSpan.FromSeconds(60);

    private TimeSpan _unhealthyAt = topic.World.Now;

    private World World => topic.World;

    public async Task RunAsync()
    {
        while (instance.IsServing)
        {
            _unhealthyAt = World.Health.IsHealthy(instance) ? _unhealthyAt : World.Now;
            if (World.Now - _unhealthyAt > NoticeTime && !IsExcused()
                && topic.Publisher.Messages.Values.FirstOrDefault(IsOverdue) is { } message)
            {
                topic.Fail("healthy-but-behind", $"{instance} lacks {message} without a problem.");
            }

            CheckHandling();
            await instance.DelayAsync(Interval);
        }
    }

    private void CheckHandling()
    {
        var since = World.Now - HandlingTime;
        var own = topic.Publisher.Messages.Values.Where(message =>
            message.Acknowledged is { } call && call.Instance == instance && call.At < since);
        if (_unhealthyAt < since && !World.Accidents.Include(FaultKinds.DiskLoss)
            && !World.Accidents.Include(FaultKinds.Hindrance | FaultKinds.Delay, since: since)
            && own.FirstOrDefault(m => !m.Step.Has("ttl") && !group.HasRun(m)) is { } waiting)
        {
            topic.Fail("group-late", $"No worker has begun {waiting} of the healthy {instance}.");
        }
    }

    /// <summary>A store that fails excuses nothing, because the node must report that.</summary>
    private bool IsExcused() => World.Accidents.Include(FaultKinds.DiskLoss)
        || WasDisturbed(instance.Machine, ~(FaultKinds.Clock | FaultKinds.StoreFailure));

    private bool IsOverdue(SentMessage message) =>
        message.Acknowledged is { Instance: { IsServing: true } author } call
        && World.Now - call.At > NoticeTime && !message.Step.Has("ttl")
        && !message.ReadFrom.Contains(instance.Store)
        && !WasDisturbed(author.Machine, ~FaultKinds.Clock);

    private bool WasDisturbed(Machine machine, FaultKinds kinds) =>
        World.Accidents.Include(kinds, machine, World.Now - Accidents.Aftermath);
}
