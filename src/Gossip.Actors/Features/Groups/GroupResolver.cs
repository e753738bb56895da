namespace Gossip.Actors.Features.Groups;

/// <summary>Turns the names that a caller gives into the id of a consumer group.</summary>
internal sealed class GroupResolver(
    StoreAccess storage, CarriedTopics topics,
    Func<string, CancellationToken, ValueTask<TopicName>> useTopic)
{
    /// <exception cref="ArgumentException">The name is not valid.</exception>
    public static void CheckName(string group)
    {
        ArgumentNullException.ThrowIfNull(group);
        if (!GroupId.IsName(group))
        {
            throw new ArgumentException(
                $"The name of a consumer group has 1 to {GroupId.NameLengthMax} ASCII letters, "
                + "digits, dots, hyphens and underscores.",
                nameof(group));
        }
    }

    /// <summary>Checks both names, and joins a public topic on first use.</summary>
    /// <exception cref="ArgumentException">A name is not valid.</exception>
    /// <exception cref="GossipException">topic-unknown, store-…, stopped.</exception>
    public async Task<(GroupId Id, TopicName Topic)> ResolveAsync(
        string topic, string group, CancellationToken stop)
    {
        CheckName(group);
        if (CompanionTopics.SourceOf(TopicText.Validate(topic)) is not null)
        {
            throw new ArgumentException(
                "A topic of dead letters, delayed messages or requests cannot have consumer "
                + "groups. Subscribe to it instead.",
                nameof(topic));
        }

        var name = await useTopic(topic, stop).ConfigureAwait(false);
        storage.ThrowIfStopping();
        return (new(topics.IdOf(name), group), name);
    }
}
