using System.Collections.Concurrent;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>Gives all seats of an application the same durable topics.</summary>
internal abstract class SeatTopics(
    NodeFrame frame, TopicAdministration administration, TopicLeaving leaving, LatestTopics latest)
{
    /// <summary>Fewer topics are joined in a moment, and need no log line.</summary>
    private const int LoggedJoinsMin = 100;

    /// <summary>The topics that callers are leaving, which must not be joined again meanwhile.
    /// </summary>
    private readonly ConcurrentDictionary<TopicName, bool> _beingLeft = new();

    /// <summary>An operator who makes one of these an ordinary topic is not overruled.</summary>
    private readonly ConcurrentDictionary<TopicName, bool> _wereLatest = new();

    /// <summary>A running instance follows within two renewals, unless it is stalled.</summary>
    protected static TimeSpan LeaveTimeout => SeatList.SilenceWaitMax;

    protected NodeContext Node => frame.Node;

    protected StoreAccess Storage => frame.Storage;

    protected CarriedTopics Topics => frame.Topics;

    protected TopicLeaving Leaving => leaving;

    /// <summary>Leaves the topics that the application has left, and joins its others.</summary>
    /// <exception cref="GossipException">topics-too-many, store-…, stopped.</exception>
    public abstract Task FollowAsync(CancellationToken stop);

    /// <summary>Leaves a topic after the other running instances, which can refuse.</summary>
    /// <exception cref="GossipException">See <see cref="TopicLeaving.LeaveAsync"/>.</exception>
    public async Task<TopicRemoval> LeaveAsync(TopicRef topic, bool force, CancellationToken stop)
    {
        if (topic.Name.IsInMemory)
        {
            return await leaving.LeaveAsync(topic, force, stop).ConfigureAwait(false);
        }

        if (!force)
        {
            throw new GossipException(
                "force-required",
                $"Topic '{topic.Name}' was not left, because that deletes it in all seats of the "
                + "application. To accept this, repeat with --force (force=true in the HTTP API "
                + "and the library).");
        }

        _beingLeft[topic.Name] = true;
        try
        {
            await leaving.CheckAsync(topic, force, stop).ConfigureAwait(false);
            await Storage.DoAsync(_ => AskOthersToLeaveAsync(topic, stop)).ConfigureAwait(false);
            return await LeaveLastAsync(topic, stop).ConfigureAwait(false);
        }
        finally
        {
            _beingLeft.TryRemove(topic.Name, out _);
        }
    }

    protected static GossipException DescribeRefusal(TopicName topic, string reason) => new(
        "topic-in-use", $"Topic '{topic}' was not left, because {reason}");

    /// <summary>Returns when no other running instance of the application has the topic.</summary>
    /// <exception cref="StoreException">The database cannot be used.</exception>
    protected abstract Task AskOthersToLeaveAsync(TopicRef topic, CancellationToken stop);

    /// <summary>Leaves a topic that the other running instances have left.</summary>
    protected abstract Task<TopicRemoval> LeaveLastAsync(TopicRef topic, CancellationToken stop);

    /// <summary>Runs before some topics are joined.</summary>
    protected virtual Task PrepareJoinsAsync(TopicName[] names, CancellationToken stop) =>
        Task.CompletedTask;

    protected bool IsBeingLeft(TopicName topic) => _beingLeft.ContainsKey(topic);

    /// <summary>Joins the topics that a function lists, and then their companions.</summary>
    protected async Task JoinAllAsync(
        Func<IEnumerable<SeatTopic>> findWanted, CancellationToken stop)
    {
        if (await JoinWantedAsync(findWanted(), stop).ConfigureAwait(false))
        {
            // A companion is wanted only when its source has been joined.
            await JoinWantedAsync(findWanted(), stop).ConfigureAwait(false);
        }
    }

    /// <summary>Returns whether any topic was new. A failure does not keep out the others.
    /// </summary>
    private async Task<bool> JoinWantedAsync(IEnumerable<SeatTopic> offered, CancellationToken stop)
    {
        var isNew = offered.OrderBy(wanted => wanted.Latest is null)
            .DistinctBy(wanted => wanted.Name)
            .ToLookup(wanted => Topics.Find(wanted.Name) is null);
        SeatTopic[] missing = [.. isNew[true]];
        if (missing.Length >= LoggedJoinsMin)
        {
            Node.Logger.JoiningTopics(0, missing.Length);
        }

        List<Task> joins = [];
        await administration.StartManyAsync(missing, JoinSomeAsync, Node.Logger.JoiningTopics, stop)
            .ConfigureAwait(false);
        var all = isNew[false].Select(wanted => JoinAsync(wanted, stop)).Concat(joins);
        await Attempts.RunEachAsync(all, join => join).ConfigureAwait(false);
        return missing.Length > 0;

        async Task JoinSomeAsync(SeatTopic[] some)
        {
            TopicName[] names = [.. some.Select(topic => topic.Name).Where(n => !IsBeingLeft(n))];
            await PrepareJoinsAsync(names, stop).ConfigureAwait(false);
            await Task.WhenAll(some.Select(BeginJoin)).ConfigureAwait(false);
        }

        Task BeginJoin(SeatTopic wanted)
        {
            joins.Add(JoinAsync(wanted, stop));
            return Attempts.CatchAsync(joins[^1]);
        }
    }

    private async Task JoinAsync(SeatTopic wanted, CancellationToken stop)
    {
        var topic = TopicRef.Public(wanted.Name);
        if (IsBeingLeft(topic.Name))
        {
            return;
        }

        if (!Topics.Has(topic.Id))
        {
            _wereLatest.TryRemove(topic.Name, out _);
            await administration.JoinFollowedAsync(topic, stop).ConfigureAwait(false);
            if (CompanionTopics.SourceOfSchedules(topic.Name) is { } source)
            {
                frame.Facts.OfferedSchedules.Writer.TryWrite(source);
            }
        }

        // Otherwise retention would delete values that are old, but still the latest.
        if (wanted.Latest is { } options && latest.Find(topic.Id) is null
            && !_wereLatest.ContainsKey(topic.Name))
        {
            await latest.OpenAsync(topic, LatestMarks.ParseOptions(options), stop)
                .ConfigureAwait(false);
        }

        if (latest.Find(topic.Id) is not null)
        {
            _wereLatest[topic.Name] = true;
        }
    }
}
