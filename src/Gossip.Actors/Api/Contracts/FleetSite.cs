namespace Gossip.Actors;

/// <summary>A site to add to a fleet.</summary>
/// <param name="Name">
/// 1 to 59 ASCII letters, digits, dots, hyphens and underscores, beginning with a letter or digit.
/// </param>
/// <param name="Nodes">The DIDs of the site's nodes.</param>
public sealed record FleetSite(string Name, IReadOnlyList<string> Nodes)
{
    private static readonly int NameLengthMax =
        TopicName.LabelBytesMax - FleetTopics.SitePrefix.Length;

    /// <summary>Says why a text cannot name a site; null if it can.</summary>
    internal static string? RefusalOf(string? name) =>
        name is [var first, ..] && name.Length <= NameLengthMax && char.IsAsciiLetterOrDigit(first)
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_')
            ? null
            : $"The name of a site must have 1 to {NameLengthMax} ASCII letters, digits, dots, "
                + "hyphens and underscores, and begin with a letter or a digit.";
}
