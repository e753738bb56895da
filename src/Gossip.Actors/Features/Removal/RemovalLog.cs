using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Runtime;

/// <summary>The log messages about leaving and purging topics.</summary>
internal static partial class RemovalLog
{
    private const string InMemoryText =
        "Only peers without a disk have copies of {entries} entries of topic '{topic}'. This node "
        + "has deleted its own, so the entries are lost when those peers stop. To keep them, let "
        + "another node with a disk join the topic.";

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

    /// <summary>Logs the warning and returns it, or returns null if there are no such entries.
    /// </summary>
    public static string? WarnOfCopiesInMemory(this ILogger logger, long entries, TopicName topic)
    {
        if (entries == 0)
        {
            return null;
        }

        logger.CopiesOnlyInMemory(entries, topic.Value);
        return InMemoryText
            .Replace("{entries}", $"{entries}", StringComparison.Ordinal)
            .Replace("{topic}", topic.Value, StringComparison.Ordinal);
    }

    [LoggerMessage(784, LogLevel.Warning, InMemoryText)]
    private static partial void CopiesOnlyInMemory(this ILogger logger, long entries, string topic);
}
