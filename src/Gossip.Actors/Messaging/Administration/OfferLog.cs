using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Messaging.Administration;

/// <summary>The log messages about topics that peers offer.</summary>
internal static partial class OfferLog
{
    /// <summary>A site joins many topics of its hub, and reports only the one that names it.
    /// </summary>
    public static void ReportJoined(NodeContext node, TopicName topic, Did sender)
    {
        var isFromHub =
            node.Options.Preset == GossipPreset.Site && node.Options.IsHubOfSite(sender);
        OfferJoined(node.Logger, isFromHub ? LogLevel.Debug : LogLevel.Information, topic, sender);
        if (isFromHub && topic.Label.StartsWith(FleetTopics.SitePrefix, StringComparison.Ordinal))
        {
            SiteAdded(node.Logger, topic.Label[FleetTopics.SitePrefix.Length..]);
        }
    }

    [LoggerMessage(EventId = 970, Message = "Joined topic '{topic}', which {sender} offered.")]
    private static partial void OfferJoined(
        ILogger logger, LogLevel level, TopicName topic, Did sender);

    [LoggerMessage(974, LogLevel.Information, "The hub has added this node as the site '{site}'.")]
    private static partial void SiteAdded(ILogger logger, string site);
}
