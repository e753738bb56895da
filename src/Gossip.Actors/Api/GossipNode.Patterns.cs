using System.Runtime.CompilerServices;

namespace Gossip.Actors;

/// <summary>Reading all topics that match a pattern.</summary>
public sealed partial class GossipNode
{
    internal IEnumerable<JoinedTopic> JoinedTopics => _node.Topics.Joined;

    /// <summary>Returns null if the text is meant as the name of one topic.</summary>
    /// <exception cref="ArgumentException">The pattern is not valid.</exception>
    internal TopicPattern? PatternOf(string topic) =>
        TopicPattern.IsPattern(topic) ? TopicPattern.Parse(topic, HubTopics.Contains) : null;

    internal MatchingTopics TopicsMatching(Func<TopicName, bool> matches) =>
        new(Jobs, _node.Topics, matches);

    private async IAsyncEnumerable<Message<T>> SubscribeToPatternAsync<T>(
        TopicPattern pattern, SubscribeOptions options,
        [EnumeratorCancellation] CancellationToken stop)
        where T : notnull
    {
        // The caller's mistakes must be reported now, even if no topic matches yet.
        PatternStart.Check(options.Start);
        new MessageReader<T>(Messages).ThrowIfSelectsNothing();
        _ = ReadPolicy.Of(options);
        Subscription.CheckName(options.Name);

        // A topic that was joined while an existing subscription had no reader is read in full.
        var topics = TopicsMatching(pattern.Matches);
        if (options is { Name: { } name, Start: not StartAt.Oldest }
            && await HasSubscriptionAsync(topics.Initial, name, stop).ConfigureAwait(false))
        {
            options = options with { Start = StartAt.Beginning };
        }

        var subscription =
            new PatternSubscription<T>(topics, Incoming, options, SubscribeToJoinedAsync<T>);
        await foreach (var message in subscription.ReadAsync(stop).ConfigureAwait(false))
        {
            yield return message;
        }
    }

    private IAsyncEnumerable<Message<T>> SubscribeToJoinedAsync<T>(
        TopicName topic, SubscribeOptions options)
        where T : notnull => MessageSubscription<T>.ReadAsync(
        _node.Context, Incoming, Messages, topic, options,
        stop => OpenIfNamedAsync(topic, options, stop), CancellationToken.None);

    private async Task<bool> HasSubscriptionAsync(
        IEnumerable<JoinedTopic> topics, string name, CancellationToken stop)
    {
        foreach (var topic in topics)
        {
            if (await _node.StoreAccess.Waiting(StoreWaits, stop)
                .AskAsync(store => store.FindReaderAsync(topic.Id, name, stop))
                .ConfigureAwait(false) is not null)
            {
                return true;
            }
        }

        return false;
    }
}
