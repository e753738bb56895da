using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Runtime;

/// <summary>The log messages about message ids.</summary>
internal static partial class MessageIdLog
{
    [LoggerMessage(420, LogLevel.Warning,
        "This node's custom store does not index message ids. A retry on this node publishes a "
        + "duplicate, and readers on this node receive every copy.")]
    public static partial void MessageIdsNotIndexed(this ILogger logger);

    [LoggerMessage(421, LogLevel.Warning,
        "A handler ran again and published other content to topic '{topic}' than before. The first "
        + "message, {id}, stands, and the new one was not published. If they are different "
        + "messages, give each a MessageId of its own.")]
    public static partial void FirstMessageStands(this ILogger logger, TopicName topic, string id);
}
