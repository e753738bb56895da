namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>
/// The names under which a node keeps a topic whose own name another topic has. That happens when
/// a restored owner has founded a topic for the second time. Each name identifies the other topic.
/// </summary>
internal static class TopicAliases
{
    private const string Returned = "gossip-returned/";
    private const string Replaced = "gossip-replaced/";

    /// <summary>The name of the first topic, until it takes the place of the second.</summary>
    public static TopicRef ForReturned(TopicRef first, TopicRef second) =>
        Rename(first, Returned, second);

    /// <summary>The name of the second topic from then on.</summary>
    public static TopicRef ForReplaced(TopicRef second, TopicRef first) =>
        Rename(second, Replaced, first);

    public static bool IsReturned(TopicName name) => HasPrefix(name, Returned);

    public static bool IsReplaced(TopicName name) => HasPrefix(name, Replaced);

    /// <summary>Finds the other topic of a pair; null if the node has left it.</summary>
    public static TopicRef? FindPartner(TopicRef alias, IEnumerable<TopicRef> all) => all
        .Where(other => ForReturned(alias, other) == alias || ForReplaced(alias, other) == alias)
        .Select(other => (TopicRef?)other).FirstOrDefault();

    private static bool HasPrefix(TopicName name, string prefix) =>
        !name.IsPublic
        && TopicName.WithoutMemoryPrefix(name.Value).StartsWith(prefix, StringComparison.Ordinal);

    /// <summary>A memory topic must remain one, and only its name says so.</summary>
    private static TopicRef Rename(TopicRef topic, string prefix, TopicRef other)
    {
        var memory = topic.Name.IsInMemory ? TopicName.MemoryPrefix : "";
        var label = $"{memory}{prefix}{other.Id.Hash.A:x16}{topic.Id.Hash.A:x16}";
        return new(topic.Id, TopicName.Of(label, topic.Name.Owner!));
    }
}
