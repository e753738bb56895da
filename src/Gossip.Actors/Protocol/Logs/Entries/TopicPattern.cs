namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>
/// Selects owned topics by their names. It is a list, separated by commas, of <c>prefix*@owner</c>
/// and <c>label@owner</c>. The owner is required, so that nobody else can add a matching topic.
/// A part matches a memory topic only if it begins with <c>memory:</c>, because neither a reader
/// nor a limit that is meant for durable topics suits one.
/// </summary>
internal sealed class TopicPattern
{
    private readonly Item[] _items;
    private readonly Func<TopicName, bool> _belongsToHub;

    private TopicPattern(Item[] items, Func<TopicName, bool> belongsToHub)
    {
        _items = items;
        _belongsToHub = belongsToHub;
    }

    /// <summary>Whether a text is meant as a pattern. No topic has such a name.</summary>
    public static bool IsPattern(string? text) => text.AsSpan().ContainsAny('*', ',');

    /// <exception cref="ArgumentException">The text is not a valid pattern.</exception>
    public static TopicPattern Parse(string text, Func<TopicName, bool> belongsToHub) =>
        new([.. PartsOf(text).Select(Item.ParseOwned)], belongsToHub);

    /// <summary>
    /// Also accepts parts without an owner, which match public topics. That is safe for a setting,
    /// which does not make the node read a topic.
    /// </summary>
    /// <exception cref="ArgumentException">The text is not a valid pattern.</exception>
    public static TopicPattern ParseWithPublic(string text, Func<TopicName, bool> belongsToHub) =>
        new([.. PartsOf(text).Select(Item.Parse)], belongsToHub);

    public bool Matches(TopicName topic) =>
        Array.Exists(_items, item => item.Matches(topic, _belongsToHub));

    /// <summary>
    /// Ranks the patterns that match a topic: a whole label above every prefix, a longer prefix
    /// above a shorter one, and then a DID above <c>hub</c>. Null if this one does not match.
    /// </summary>
    public int? SpecificityFor(TopicName topic) => _items
        .Where(item => item.Matches(topic, _belongsToHub))
        .Max(item => (int?)item.Specificity);

    public override string ToString() => string.Join(',', _items.AsEnumerable());

    private static string[] PartsOf(string text) => text.Split(',', StringSplitOptions.TrimEntries);

    private sealed record Item(string Label, bool IsPrefix, string Suffix)
    {
        public int Specificity => (2 * (IsPrefix ? Label.Length : TopicName.BytesMax + 1))
            + (Suffix == FleetTopics.HubSuffix ? 0 : 1);

        public static Item ParseOwned(string text) => text.AsSpan().Count('@') == 1
            ? Parse(text)
            : throw Invalid("Each of its parts needs one owner, as in site/*@OWNER.");

        public static Item Parse(string text)
        {
            if (TopicName.WithoutMemoryPrefix(text) == FleetTopics.OwnSite)
            {
                throw Invalid($"Use {FleetTopics.AllSites} in place of {FleetTopics.OwnSite}.");
            }

            var label = text.Split('@')[0];
            var suffix = text[label.Length..];
            var isPrefix = label.EndsWith('*');
            label = isPrefix ? label[..^1] : label;
            if (label.Contains('*', StringComparison.Ordinal))
            {
                throw Invalid("A * can only be the last character before the @.");
            }

            var example = isPrefix && label is ("" or TopicName.MemoryPrefix) ? label + 'x' : label;
            var name = suffix == FleetTopics.HubSuffix ? example : example + suffix;
            return TopicName.Refusal(name) is { } reason
                ? throw Invalid(reason)
                : new(label, isPrefix, suffix);
        }

        public bool Matches(TopicName topic, Func<TopicName, bool> belongsToHub)
        {
            var at = topic.Value.IndexOf('@', StringComparison.Ordinal);
            var length = at < 0 ? topic.Value.Length : at;
            return (at < 0) == (Suffix.Length == 0)
                && (!topic.IsInMemory || Label.Length >= TopicName.MemoryPrefix.Length)
                && (IsPrefix ? length >= Label.Length : length == Label.Length)
                && topic.Value.StartsWith(Label, StringComparison.Ordinal)
                && (Suffix == FleetTopics.HubSuffix
                    ? belongsToHub(topic)
                    : topic.Value.EndsWith(Suffix, StringComparison.Ordinal));
        }

        public override string ToString() => $"{Label}{(IsPrefix ? "*" : "")}{Suffix}";

        private static ArgumentException Invalid(string reason) =>
            new($"The topic pattern is not valid. {reason}");
    }
}
