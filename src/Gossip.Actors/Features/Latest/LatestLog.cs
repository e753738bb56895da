using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Latest;

/// <summary>The log messages about latest-value topics.</summary>
internal static partial class LatestLog
{
    [LoggerMessage(EventId = 930, Message =
        "Topic '{topic}' is now a latest-value topic on this node, which deletes its messages "
        + "after a snapshot covers them.")]
    public static partial void LatestEnabled(this ILogger logger, LogLevel level, TopicName topic);

    [LoggerMessage(931, LogLevel.Debug,
        "Wrote a snapshot of '{topic}' with {keys} keys and {bytes} bytes.")]
    public static partial void LatestSnapshotWritten(
        this ILogger logger, TopicName topic, int keys, long bytes);

    [LoggerMessage(933, LogLevel.Warning,
        "Latest-value topic '{topic}' has ignored {count} malformed writes or snapshots, the last "
        + "one in entry {entry}.")]
    public static partial void LatestMalformed(
        this ILogger logger, TopicName topic, long count, Dot? entry);

    [LoggerMessage(934, LogLevel.Warning,
        "Wrote a snapshot of '{topic}' that accepts a gap. The writes in the missing entries are "
        + "lost on all nodes.")]
    public static partial void LatestGapAccepted(this ILogger logger, TopicName topic);

    [LoggerMessage(935, LogLevel.Warning,
        "Lists and watchers of '{topic}' have met {count} value(s) that they cannot decode, the "
        + "last one in entry {entry}. {reason}")]
    public static partial void LatestValueUnreadable(
        this ILogger logger, string topic, long count, Dot entry, string reason);
}
