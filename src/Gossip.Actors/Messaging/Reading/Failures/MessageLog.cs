using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Messaging.Reading.Failures;

/// <summary>The log messages of readers.</summary>
internal static partial class MessageLog
{
    public static string NameOf(string? subscription) =>
        subscription is null ? "A reader" : $"Subscription '{subscription}'";

    [LoggerMessage(200, LogLevel.Warning,
        "{reader} of topic '{topic}' skipped message {id}, which it cannot read ({count} skipped "
        + "so far). {reason}")]
    public static partial void MessageSkipped(
        this ILogger logger, string reader, string topic, string id, long count, string reason);

    [LoggerMessage(201, LogLevel.Error,
        "{reader} of topic '{topic}' waits at message {id}, which it cannot read. {reason} Deploy "
        + "a version that can read the message. To skip it instead, {skip}")]
    public static partial void ReaderWaits(
        this ILogger logger, string reader, string topic, string id, string reason, string skip);

    [LoggerMessage(202, LogLevel.Warning,
        "{reader} of topic '{topic}' missed {count} entries that retention deleted before it read "
        + "them. It continues at position {position}.")]
    public static partial void EntriesMissed(
        this ILogger logger, string reader, string topic, long count, long position);
}
