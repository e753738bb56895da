using System.Collections.Concurrent;
using System.Threading.Channels;
using Gossip.Actors.Protocol;
using Gossip.Actors.Runtime;
using Microsoft.Extensions.Logging;
using Values = Gossip.Actors.ILatestValues<System.ReadOnlyMemory<byte>>;

namespace Gossip.Actors.Delayed;

/// <summary>
/// Joins the topics of schedules, and keeps a runner going for each: for those in the store, those
/// that this node begins, and those that a cluster member offers. Thread-safe.
/// </summary>
internal sealed partial class ScheduleTopics(
    GossipNode node, NodeContext context, CarriedTopics topics, TopicAdministration administration,
    Func<TopicRef, Values, ScheduleRunner> createRunner)
{
    /// <summary>Returns the current problem of each topic whose schedules are being run.</summary>
    private readonly ConcurrentDictionary<TopicId, Func<string?>> _running = new();

    public IEnumerable<string> Problems =>
        _running.Values.Select(describe => describe()).OfType<string>();

    /// <param name="offered">The topics for which a member has schedules.</param>
    public async Task RunAsync(ChannelReader<TopicId> offered)
    {
        foreach (var topic in topics.Carried)
        {
            if (CompanionTopics.SourceOfSchedules(topic.Name) is { } source)
            {
                Start(source);
            }
        }

        await foreach (var source in offered.ReadAllAsync(context.Stopping).ConfigureAwait(false))
        {
            Start(source);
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

    private void Start(TopicId source)
    {
        if (topics.Has(source) && _running.TryAdd(source, static () => null))
        {
            // The runner must not inherit the trace or the message ids of a handler that publishes.
            using (ExecutionContext.SuppressFlow())
            {
                _ = Task.Run(() => KeepRunningAsync(new(source, topics.NameOf(source))));
            }
        }
    }

    private async Task KeepRunningAsync(TopicRef topic)
    {
        while (topics.Has(topic.Id))
        {
            if (!topics.IsStopped(topic.Id))
            {
                await RunUntilFailureAsync(topic).ConfigureAwait(false);
            }

            await Task.Delay(ScheduleRunner.RetryInterval, context.Time, context.Stopping)
                .ConfigureAwait(false);
        }

        // The topic was left, but may have been joined again since the last check.
        _running.TryRemove(topic.Id, out _);
        Start(topic.Id);
    }

    private async Task RunUntilFailureAsync(TopicRef topic)
    {
        var stop = context.Stopping;
        try
        {
            var name = CompanionTopics.SchedulesOf(topic.Id).Name.Value;
            var runner = createRunner(
                topic, await node.OpenLatestAsync(name, null, stop).ConfigureAwait(false));
            _running[topic.Id] = () => runner.Problem;
            await runner.RunAsync(stop).ConfigureAwait(false);
        }
        catch (GossipException e)
            when (e.Code is GossipErrorCodes.Stopped or GossipErrorCodes.TopicUnknown)
        {
            _running[topic.Id] = static () => null;
        }
        catch (Exception e) when (!stop.IsCancellationRequested)
        {
            var problem =
                $"The delayed messages of topic '{topic.Name}' cannot be read. {e.Message}";
            if (_running[topic.Id]() != problem)
            {
                LogFailure(context.Logger, topic.Name, e);
            }

            _running[topic.Id] = () => problem;
        }
    }

    [LoggerMessage(951, LogLevel.Warning,
        "The delayed messages of topic '{topic}' cannot be read, so this node does not publish "
        + "them. It keeps trying.")]
    private static partial void LogFailure(ILogger logger, TopicName topic, Exception error);
}
