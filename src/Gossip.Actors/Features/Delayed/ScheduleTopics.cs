using System.Collections.Concurrent;
using System.Threading.Channels;
using Values = Gossip.Actors.ILatestValues<System.ReadOnlyMemory<byte>>;

namespace Gossip.Actors.Features.Delayed;

/// <summary>
/// Joins the topics of schedules, and keeps a runner going for each: for those in the store, those
/// that this node begins, and those that a cluster member offers. Thread-safe.
/// </summary>
internal sealed class ScheduleTopics(
    GossipNode node, CarriedTopics topics, TopicAdministration administration, ScheduleParts parts)
    : IEffectRecipient
{
    /// <summary>How soon delayed messages continue after an attempt to leave has failed.</summary>
    private static readonly TimeSpan LeaveCheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>The topics that have a job, each with its runner while there is one.</summary>
    private readonly ConcurrentDictionary<TopicId, ScheduleRunner?> _running = new();

    /// <summary>
    /// The topics for which a member has schedules. Its reader waits for nothing else, and it has
    /// room for all topics of a node.
    /// </summary>
    private readonly Channel<TopicId> _offered =
        Channel.CreateBounded<TopicId>(WireLimits.TopicsMax);

    /// <summary>A queue outlives a runner that fails, because it measures the delays.</summary>
    private readonly ConcurrentDictionary<TopicId, ScheduleQueue> _queues = new();

    /// <summary>The joined topics that have schedules.</summary>
    public IEnumerable<TopicRef> Sources =>
        from topic in topics.Joined
        let source = CompanionTopics.SourceOfSchedules(topic.Name)
        where source is { } id && topics.Has(id) && !topics.IsStopped(id)
        select new TopicRef(source!.Value, topics.NameOf(source.Value));

    public ScheduleQueue QueueOf(TopicId topic) => _queues.GetOrAdd(topic, _ => new(node.Did));

    /// <summary>Starts to publish the schedules in the store, and those that members offer.
    /// </summary>
    public void StartAll()
    {
        node.AddProblemSource(
            () => _running.Select(topic => topic.Value?.Problem).OfType<NodeProblem>());
        node.Jobs.Start(new(
            "schedule-offers", "The node cannot look for delayed messages",
            stop => FollowOffersAsync(_offered, stop))
        {
            Area = ProblemArea.Topic,
        });
    }

    public void Take(Effect effect)
    {
        if (effect is Effect.JoinSchedules(var topic))
        {
            _offered.Writer.TryWrite(topic);
        }
    }

    /// <exception cref="GossipException">topic-reserved, topics-too-many, store-….</exception>
    public async Task<Values> OpenAsync(TopicRef topic)
    {
        // The access rules reach from a topic to its companions, but not on to theirs.
        if (CompanionTopics.SourceOf(topic.Name) is not null)
        {
            throw new GossipException(
                "topic-reserved",
                $"'{topic.Name}' belongs to another topic, so it cannot have delayed messages.");
        }

        var schedules = CompanionTopics.SchedulesOf(topic.Id);
        if (!topics.IsReady(schedules.Name))
        {
            await administration.JoinAsNewAsync(schedules, default).ConfigureAwait(false);
        }

        Start(topic.Id);
        return await node.OpenLatestAsync(schedules.Name.Value).ConfigureAwait(false);
    }

    private async Task FollowOffersAsync(ChannelReader<TopicId> offered, CancellationToken stop)
    {
        foreach (var topic in topics.Carried)
        {
            if (CompanionTopics.SourceOfSchedules(topic.Name) is { } source)
            {
                Start(source);
            }
        }

        await foreach (var source in offered.ReadAllAsync(stop).ConfigureAwait(false))
        {
            Start(source);
        }
    }

    private void Start(TopicId source)
    {
        if (!topics.Has(source) || !_running.TryAdd(source, null))
        {
            return;
        }

        var topic = new TopicRef(source, topics.NameOf(source));
        node.Jobs.Start(new(
            "delayed-messages",
            $"The node cannot read the delayed messages of topic '{topic.Name}'",
            stop => RunAsync(topic, stop))
        {
            Topic = topic.Name.Value,
            Area = ProblemArea.Topic,
            IsExpected = e => topics.IsStopped(source)
                || e is GossipException { Code: GossipErrorCodes.TopicUnknown },
        });
    }

    /// <summary>Runs until the topic is gone, because an attempt to leave it can fail.</summary>
    private async Task RunAsync(TopicRef topic, CancellationToken stop)
    {
        while (topics.Has(topic.Id))
        {
            // Opening the schedules of a topic that is being left would join them again.
            if (!topics.IsStopped(topic.Id))
            {
                await PublishSchedulesAsync(topic, stop).ConfigureAwait(false);
            }

            await Task.Delay(LeaveCheckInterval, node.Time, stop).ConfigureAwait(false);
        }

        // The topic may have been joined again since the last check.
        _queues.TryRemove(topic.Id, out _);
        _running.TryRemove(topic.Id, out _);
        Start(topic.Id);
    }

    private async Task PublishSchedulesAsync(TopicRef topic, CancellationToken stop)
    {
        var name = CompanionTopics.SchedulesOf(topic.Id).Name.Value;
        var values = await node.OpenLatestAsync(name, null, stop).ConfigureAwait(false);
        var runner = _running[topic.Id] = new(parts, topic, values, QueueOf(topic.Id));
        try
        {
            await runner.RunAsync(stop).ConfigureAwait(false);
        }
        finally
        {
            _running[topic.Id] = null;
        }
    }
}
