using Gossip.Actors.Protocol;

namespace Gossip.Actors;

/// <summary>
/// Selects owned topics by their names. It is a list, separated by commas, of <c>prefix*@owner</c>
/// and <c>label@owner</c>. The owner is required, so that nobody else can add a matching topic.
/// </summary>
internal sealed class TopicPattern
{
    public const string StartRefusal =
        "A pattern cannot start at a cursor or a position, because these belong to one topic. Use "
        + "a named subscription or a consumer group to keep the progress.";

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
        new([.. text.Split(',', StringSplitOptions.TrimEntries).Select(Item.Parse)], belongsToHub);

    public static bool CanStartAt(StartAt start) =>
        start is not (StartAt.AfterCursor or StartAt.AfterPosition or StartAt.AtOffset);

    /// <exception cref="ArgumentException">The start is a place in one topic.</exception>
    public static void CheckStart(StartAt start)
    {
        if (!CanStartAt(start))
        {
            throw new ArgumentException(StartRefusal);
        }
    }

    public bool Matches(TopicName topic) =>
        Array.Exists(_items, item => item.Matches(topic, _belongsToHub));

    public override string ToString() => string.Join(',', _items.AsEnumerable());

    private sealed record Item(string Label, bool IsPrefix, string Suffix)
    {
        public static Item Parse(string text)
        {
            if (text.Split('@') is not [var label, var owner])
            {
                throw Invalid("Each of its parts needs one owner, as in site/*@OWNER.");
            }

            if (text == FleetTopics.OwnSite)
            {
                throw Invalid($"Use {FleetTopics.AllSites} in place of {FleetTopics.OwnSite}.");
            }

            var isPrefix = label.EndsWith('*');
            label = isPrefix ? label[..^1] : label;
            if (label.Contains('*', StringComparison.Ordinal))
            {
                throw Invalid("A * can only be the last character before the @.");
            }

            var example = isPrefix && label.Length == 0 ? "any" : label;
            var suffix = $"@{owner}";
            var name = suffix == FleetTopics.HubSuffix ? example : example + suffix;
            return TopicName.Refusal(name) is { } reason
                ? throw Invalid(reason)
                : new(label, isPrefix, suffix);
        }

        public bool Matches(TopicName topic, Func<TopicName, bool> belongsToHub)
        {
            var at = topic.Value.IndexOf('@', StringComparison.Ordinal);
            return (IsPrefix ? at >= Label.Length : at == Label.Length)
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
