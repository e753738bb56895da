namespace Gossip.Actors.Api.Options;

/// <summary>
/// Finds the elements of topic-scopes that cannot take effect. Their topics would be shared more
/// widely than the settings say.
/// </summary>
internal static class ScopeSettings
{
    private const string NoEffect = "it would have no effect";

    private const string InPolicy =
        "the scope of an owned topic is set in its policy; use gossip topics terms";

    /// <param name="options">The node's options.</param>
    /// <param name="stored">The topics in the node's store, as far as they are known.</param>
    public static IEnumerable<string> RefusalsOf(
        GossipOptions options, IEnumerable<TopicRef> stored)
    {
        var joined = options.Topics.Concat(options.LatestTopics).Concat(stored)
            .Where(topic => topic.IsSingleTopic).Select(topic => topic.Name).ToHashSet();
        return from scoped in options.TopicScopes
               let reason = RefusalOf(scoped, options, joined)
               where reason is not null
               let shown = string.Concat($"{scoped}".Where(c => !char.IsControl(c)))
               select $"topic-scopes: {shown}: {reason}";
    }

    private static string? RefusalOf(
        ScopedTopic scoped, GossipOptions options, HashSet<TopicName> joined)
    {
        if (scoped.Topic.Contains('@', StringComparison.Ordinal))
        {
            return InPolicy;
        }

        if (TopicName.Refusal(scoped.Topic) is { } invalid)
        {
            return $"{NoEffect}. {invalid} There are no wildcards: list each topic, or set "
                + "default-topic-scope";
        }

        var name = new TopicName(scoped.Topic);
        var isOnlyLabel = joined.Any(topic => topic.Label == name.Value) && !joined.Contains(name);
        return options.RefusalOf(scoped.Scope) ?? (
            isOnlyLabel ? $"{NoEffect}, because {InPolicy}. Remove the element, or add the public "
                + "topic of that name to topics"
            : options.ScopeOf(name) == scoped.Scope ? null
            : name.IsSignaling ? $"{NoEffect}, because this topic's scope is fixed. Remove it"
            : $"{NoEffect}, because a later element has the same topic. Remove one of them");
    }
}
