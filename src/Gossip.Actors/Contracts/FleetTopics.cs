using Gossip.Actors.Protocol;

namespace Gossip.Actors;

/// <summary>
/// The names of a fleet's topics. In them, the word <c>hub</c> stands for the owner's DID, so an
/// application can use them before it knows any key.
/// </summary>
public static class FleetTopics
{
    /// <summary>
    /// The topic that the hub writes and all sites read. Further such topics are named
    /// <c>fleet/NAME@hub</c>. The hub creates each on first use.
    /// </summary>
    public const string Common = CommonLabel + HubSuffix;

    /// <summary>On a site, the topic that it shares with the hub.</summary>
    public const string OwnSite = OwnSiteLabel + HubSuffix;

    /// <summary>The pattern with which the hub reads the topics of all sites.</summary>
    public const string AllSites = SitePrefix + "*" + HubSuffix;

    internal const string CommonLabel = "fleet";
    internal const string OwnSiteLabel = "site";
    internal const string SitePrefix = "site/";
    internal const string HubSuffix = "@hub";

    /// <summary>Returns the name of one site's topic.</summary>
    /// <exception cref="ArgumentException">The text is not the name of a site.</exception>
    public static string Site(string name) => FleetSite.RefusalOf(name) is { } reason
        ? throw new ArgumentException(reason, nameof(name))
        : SitePrefix + name + HubSuffix;

    /// <summary>Returns the name of the site whose topic this is; null for other topics.</summary>
    /// <param name="topic">Usually the <see cref="Message{T}.Topic"/> of a message.</param>
    public static string? SiteOf(string topic) =>
        topic.StartsWith(SitePrefix, StringComparison.Ordinal)
        && topic.IndexOf('@', StringComparison.Ordinal) is var end && end > SitePrefix.Length
            ? topic[SitePrefix.Length..end]
            : null;

    internal static bool IsCommon(string label) =>
        label == CommonLabel || label.StartsWith(CommonLabel + "/", StringComparison.Ordinal);

    /// <summary>Returns the label in <c>label@hub</c>; null for any other text.</summary>
    internal static TopicName? LabelOf(string topic)
    {
        ArgumentNullException.ThrowIfNull(topic);
        topic = PastedText.TrimTopic(topic);
        return topic.EndsWith(HubSuffix, StringComparison.Ordinal)
            && topic[..^HubSuffix.Length] is { Length: <= TopicName.LabelBytesMax } label
            && TopicName.Refusal(label) is null && new TopicName(label) is { IsPublic: true } name
                ? name
                : null;
    }
}
