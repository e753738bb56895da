namespace Gossip.NodeSimulation;

/// <summary>A node that reports good health delivers what the members in its reach have stored.
/// </summary>
internal sealed class CurrencyWatch(TopicFeature topic, Instance instance)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>A node is behind after 10 seconds, and its health is read every 5 seconds.
    /// </summary>
    private static readonly TimeSpan NoticeTime = TimeSpan.FromSeconds(20);

    private World World => topic.World;

    public async Task RunAsync()
    {
        while (instance.IsServing)
        {
            if (World.Health.IsHealthy(instance) && !IsExcused()
                && topic.Publisher.Messages.Values.FirstOrDefault(IsOverdue) is { } message)
            {
                topic.Fail("healthy-but-behind", $"{instance} lacks {message} without a problem.");
            }

            await instance.DelayAsync(Interval);
        }
    }

    /// <summary>A store that fails excuses nothing, because the node must report that.</summary>
    private bool IsExcused() => World.Accidents.Include(FaultKinds.DiskLoss)
        || World.Now - instance.CreatedAt < NoticeTime
        || WasDisturbed(instance.Machine, ~(FaultKinds.Clock | FaultKinds.StoreFailure));

    private bool IsOverdue(SentMessage message) =>
        message.Acknowledged is { Instance: { IsServing: true } author } call
        && World.Now - call.At > NoticeTime && !message.Step.Has("ttl")
        && !message.ReadFrom.Contains(instance.Store)
        && !WasDisturbed(author.Machine, ~FaultKinds.Clock);

    private bool WasDisturbed(Machine machine, FaultKinds kinds) =>
        World.Accidents.Include(kinds, machine, World.Now - Accidents.Aftermath);
}
