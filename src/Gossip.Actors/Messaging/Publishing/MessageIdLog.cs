using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Messaging.Publishing;

/// <summary>The log messages about message ids and other headers of a publish.</summary>
internal static partial class MessageIdLog
{
    [LoggerMessage(420, LogLevel.Warning,
        "This node's custom store does not index message ids. A retry on this node publishes a "
        + "duplicate, and readers on this node receive every copy.")]
    public static partial void MessageIdsNotIndexed(this ILogger logger);

    [LoggerMessage(423, LogLevel.Warning, "Check a publish to topic '{topic}'. {warning}")]
    public static partial void PublishWarning(this ILogger logger, TopicName topic, string warning);

    [LoggerMessage(424, LogLevel.Warning,
        "A publish to topic '{topic}' repeats message {id}, which this node has stored but cannot "
        + "deliver before earlier entries arrive. The node stores a copy, so that later messages "
        + "do not overtake it. Subscriptions and consumer groups deliver only one of the two.")]
    public static partial void UndeliveredMessageCopied(
        this ILogger logger, TopicName topic, string id);
}
