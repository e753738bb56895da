using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Runtime;

/// <summary>The log messages about topics that peers offer.</summary>
internal static partial class OfferLog
{
    [LoggerMessage(970, LogLevel.Information, "Joined topic '{topic}', which {sender} offered.")]
    public static partial void OfferJoined(this ILogger logger, TopicName topic, Did sender);

    [LoggerMessage(971, LogLevel.Warning,
        "A topic that {sender} offered could not be joined. The node keeps trying. {reason}")]
    public static partial void OfferNotJoined(this ILogger logger, Did sender, string reason);
}
