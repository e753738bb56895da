namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>The kinds of topics that a node must find without visiting all others.</summary>
internal enum SpecialTopic
{
    /// <summary>Its label is that of a topic that all sites of a fleet read.</summary>
    Common,

    /// <summary>Its label is that of a topic with the latest values of a site.</summary>
    SiteValues,

    /// <summary>See <see cref="TopicAliases.ForReturned"/>.</summary>
    Returned,
}
