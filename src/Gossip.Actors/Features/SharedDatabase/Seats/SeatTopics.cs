using System.Collections.Concurrent;
using Gossip.Actors.Features.Latest;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>Joins the topics that other seats have.</summary>
internal sealed class SeatTopics(
    NodeFrame frame, TopicAdministration administration, LatestTopics latest,
    Predicate<TopicName> isBeingLeft)
{
    /// <summary>Fewer topics are joined in a moment, and need no log line.</summary>
    private const int LoggedJoinsMin = 100;

    /// <summary>An operator who makes one of these an ordinary topic is not overruled.</summary>
    private readonly ConcurrentDictionary<TopicName, bool> _wereLatest = new();

    /// <summary>Joins the topics that a function lists, and then their companions.</summary>
    public async Task JoinAllAsync(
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
        var logger = frame.Node.Logger;
        var isNew = offered.OrderBy(wanted => wanted.Latest is null)
            .DistinctBy(wanted => wanted.Name)
            .ToLookup(wanted => frame.Topics.Find(wanted.Name) is null);
        SeatTopic[] missing = [.. isNew[true]];
        if (missing.Length >= LoggedJoinsMin)
        {
            logger.JoiningTopics(0, missing.Length);
        }

        List<Task> joins = [];
        await administration.StartManyAsync(missing, JoinSomeAsync, logger.JoiningTopics, stop)
            .ConfigureAwait(false);
        var all = isNew[false].Select(wanted => JoinAsync(wanted, stop)).Concat(joins);
        await Attempts.RunEachAsync(all, join => join).ConfigureAwait(false);
        return missing.Length > 0;

        Task JoinSomeAsync(SeatTopic[] some) => Task.WhenAll(some.Select(BeginJoin));

        Task BeginJoin(SeatTopic wanted)
        {
            joins.Add(JoinAsync(wanted, stop));
            return Attempts.CatchAsync(joins[^1]);
        }
    }

    private async Task JoinAsync(SeatTopic wanted, CancellationToken stop)
    {
        var topic = TopicRef.Public(wanted.Name);
        if (isBeingLeft(topic.Name))
        {
            return;
        }

        if (!frame.Topics.Has(topic.Id))
        {
            _wereLatest.TryRemove(topic.Name, out _);
            await administration.JoinFollowedAsync(topic, stop).ConfigureAwait(false);
            if (CompanionTopics.SourceOfSchedules(topic.Name) is { } source)
            {
                frame.Effects.TryPerform(new Effect.JoinSchedules(source));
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
