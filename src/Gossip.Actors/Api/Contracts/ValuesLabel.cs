namespace Gossip.Actors.Api.Contracts;

/// <summary>The label <c>_values/SET/SITE</c> of the topic with one site's values in a set.
/// </summary>
internal sealed record ValuesLabel(string Set, string Site)
{
    private const int SetLengthMax = 32;

    private static readonly int NamesLengthMax =
        TopicName.LabelBytesMax - FleetTopics.ValuesPrefix.Length - 1;

    /// <summary>Says why the names do not fit into a label; null if they do.</summary>
    public string? LengthRefusal => Set.Length + Site.Length <= NamesLengthMax
        ? null
        : $"The site '{Site}' cannot have the set '{Set}', because the two names together have "
            + $"more than {NamesLengthMax} characters. Use a shorter name for the set.";

    /// <summary>Returns null for any other label.</summary>
    public static ValuesLabel? Parse(string label) =>
        PartsOf(label) is [var set, var site] && IsSet(set) && FleetSite.RefusalOf(site) is null
            ? new(set, site)
            : null;

    /// <summary>Returns null for any other topic.</summary>
    public static ValuesLabel? Of(TopicName topic) =>
        topic.Value.StartsWith(FleetTopics.ValuesPrefix, StringComparison.Ordinal)
        && !topic.IsPublic
            ? Parse(topic.Label)
            : null;

    /// <summary>Returns the set in <c>_values/SET</c>; null for any other label.</summary>
    public static string? OwnSetIn(string label) =>
        PartsOf(label) is [var set] && IsSet(set) ? set : null;

    /// <exception cref="ArgumentException">The text is not the name of a set.</exception>
    public static string CheckSet(string set) => IsSet(set)
        ? set
        : throw new ArgumentException(
            $"The name of a set must have 1 to {SetLengthMax} ASCII letters, digits, dots, hyphens "
            + "and underscores, and begin with a letter or a digit.",
            nameof(set));

    public override string ToString() => $"{FleetTopics.ValuesPrefix}{Set}/{Site}";

    private static bool IsSet(string? name) =>
        name is { Length: <= SetLengthMax } && FleetSite.RefusalOf(name) is null;

    private static string[] PartsOf(string label) =>
        label.StartsWith(FleetTopics.ValuesPrefix, StringComparison.Ordinal)
            ? label[FleetTopics.ValuesPrefix.Length..].Split('/')
            : [];
}
