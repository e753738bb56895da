using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Removal;

/// <summary>The log messages about leaving and purging topics.</summary>
internal static partial class RemovalLog
{
    [LoggerMessage(501, LogLevel.Information,
        "Left topic '{topic}', and is deleting its {messages} messages ({bytes} bytes).")]
    public static partial void TopicLeft(
        this ILogger logger, TopicName topic, long messages, long bytes);

    [LoggerMessage(502, LogLevel.Information,
        "Purged {messages} messages ({bytes} bytes) of topic '{topic}'.")]
    public static partial void TopicPurged(
        this ILogger logger, TopicName topic, long messages, long bytes);

    [LoggerMessage(503, LogLevel.Warning,
        "Some data of a topic that was left could not be deleted. {reason}")]
    public static partial void LeftTopicRemains(this ILogger logger, string reason);
}
