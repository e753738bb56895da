using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>Result of a round, and how many slots each side lacked.</summary>
internal sealed record RoundOutcome(bool IsEqual, string Text, long TheyLacked, long WeLacked)
{
    /// <summary>Whether there was more to compare than fits a round.</summary>
    public bool IsPartial { get; init; }

    /// <summary>
    /// The last log that was compared, of topics with more logs than a round covers: the next round
    /// goes on after it. Null: it begins with the first.
    /// </summary>
    public ImmutableDictionary<TopicId, LogId?> Resume { get; init; } =
        ImmutableDictionary<TopicId, LogId?>.Empty;

    /// <summary>The topics that differed.</summary>
    public ImmutableArray<TopicComparison> Topics { get; init; } = [];

    /// <summary>
    /// Counts the round, and how its topics were compared. Only the side that began it does: a sum
    /// over all nodes has each round once.
    /// </summary>
    public void Count(Outbox outbox)
    {
        outbox.Count(!IsEqual ? Counter.RoundsFailed
            : TheyLacked + WeLacked == 0 ? Counter.RoundsEqual
            : Counter.RoundsMended);
        foreach (var topics in Topics.GroupBy(topic => topic.Method))
        {
            var estimated = topics.Where(topic => topic.Estimate is not null).ToArray();
            outbox.Count(Counter.TopicsCompared, topics.Count(), topics.Key);
            outbox.Count(Counter.DifferencesFound, topics.Sum(t => t.Differences), topics.Key);
            outbox.Count(
                Counter.DifferencesEstimated, estimated.Sum(t => t.Estimate!.Value), topics.Key);
            outbox.Count(Counter.DifferencesActual, estimated.Sum(t => t.Differences), topics.Key);
        }

        foreach (var reason in Topics.Select(topic => topic.Reason).OfType<string>())
        {
            outbox.Count(Counter.TopicsShownWhole, 1, reason);
        }
    }
}
