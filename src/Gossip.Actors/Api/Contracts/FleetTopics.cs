namespace Gossip.Actors;

/// <summary>
/// The names of a fleet's topics. In them, the word <c>hub</c> stands for the owner's DID, so an
/// application can use them before it knows any key. With <see cref="TopicName.MemoryPrefix"/> in
/// front, the name of a common topic or of a site's topic means its counterpart in memory.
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
    internal const string MemorySitePrefix = TopicName.MemoryPrefix + SitePrefix;
    internal const string ValuesPrefix = "_values/";
    internal const string HubSuffix = "@hub";

    /// <summary>Returns the name of one site's topic.</summary>
    /// <exception cref="ArgumentException">The text is not the name of a site.</exception>
    public static string Site(string name) => FleetSite.RefusalOf(name) is { } reason
        ? throw new ArgumentException(reason, nameof(name))
        : SitePrefix + name + HubSuffix;

    /// <summary>Returns the name of the site whose topic this is; null for other topics.</summary>
    /// <param name="topic">Usually the <see cref="Message{T}.Topic"/> of a message.</param>
    public static string? SiteOf(string topic) =>
        TopicName.WithoutMemoryPrefix(topic) is var name
        && name.StartsWith(SitePrefix, StringComparison.Ordinal)
        && name.IndexOf('@', StringComparison.Ordinal) is var end && end > SitePrefix.Length
            ? name[SitePrefix.Length..end]
            : null;

    /// <summary>
    /// On a site, returns the name of its own latest values in a set. Only the site and the hub can
    /// read and write them.
    /// </summary>
    /// <param name="set">
    /// 1 to 32 ASCII letters, digits, dots, hyphens and underscores, beginning with a letter or a
    /// digit.
    /// </param>
    /// <exception cref="ArgumentException">The text is not the name of a set.</exception>
    public static string OwnValues(string set) =>
        ValuesPrefix + ValuesLabel.CheckSet(set) + HubSuffix;

    /// <summary>Returns the name of one site's latest values in a set.</summary>
    /// <param name="set">See <see cref="OwnValues"/>.</param>
    /// <param name="site">The site. Both names together can have 55 characters.</param>
    /// <exception cref="ArgumentException">A name is invalid, or both are too long.</exception>
    public static string SiteValues(string set, string site)
    {
        var label = new ValuesLabel(ValuesLabel.CheckSet(set), site);
        return (FleetSite.RefusalOf(site) ?? label.LengthRefusal) is { } reason
            ? throw new ArgumentException(reason, nameof(site))
            : label + HubSuffix;
    }

    internal static bool IsCommon(string label) =>
        TopicName.WithoutMemoryPrefix(label) is var name
        && (name == CommonLabel || name.StartsWith(CommonLabel + "/", StringComparison.Ordinal));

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
