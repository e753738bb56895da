using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Runtime;

/// <summary>The log messages about topics that peers offer.</summary>
internal static partial class OfferLog
{
    [LoggerMessage(970, LogLevel.Information, "Joined topic '{topic}', which {sender} offered.")]
    public static partial void OfferJoined(this ILogger logger, TopicName topic, Did sender);
}
