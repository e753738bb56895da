using Gossip.Actors;
using Microsoft.Extensions.Logging;

namespace Gossip.EntityFrameworkCore;

/// <summary>The log messages of the outbox and the inbox.</summary>
internal static partial class OutboxLog
{
    public const string Category = "Gossip.EntityFrameworkCore";

    public static string Describe(Exception failure) => failure is GossipException refusal
        ? $"{refusal.Code}: {refusal.Message}"
        : failure.GetBaseException().Message;

    [LoggerMessage(900, LogLevel.Warning,
        "The outbox of {context} deletes a row when the only copy of its message is on an "
        + "ephemeral disk. Give the node a DataDirectory that lasts or a database, or set "
        + "DbOutboxOptions.Acks to wait for a peer.")]
    public static partial void OnlyCopyIsEphemeral(this ILogger logger, string context);

    [LoggerMessage(903, LogLevel.Warning,
        "The outbox of {context} will retry {count} row(s) for '{topic}', beginning with row "
        + "{row}. Later rows with the same partition keys wait. {reason}")]
    public static partial void RowsFailed(
        this ILogger logger, string context, int count, string topic, long row, string reason);

    [LoggerMessage(904, LogLevel.Warning,
        "The outbox of {context} continues in '{topic}' without the last messages of another "
        + "instance, after waiting for {timeout} (HandoverTimeout). They are lost if no disk "
        + "has them, and out of order if they arrive later.")]
    public static partial void HandoverTimedOut(
        this ILogger logger, string context, string topic, TimeSpan timeout);

    [LoggerMessage(905, LogLevel.Information,
        "The outbox of {context} has taken over '{topic}' from {owner}, which made no progress.")]
    public static partial void LeaseTakenOver(
        this ILogger logger, string context, string topic, string owner);

    [LoggerMessage(906, LogLevel.Warning,
        "The inbox of {context} could not delete its old records, and will try again.")]
    public static partial void InboxNotCleaned(
        this ILogger logger, string context, Exception failure);

    [LoggerMessage(907, LogLevel.Warning,
        "The outbox of {context} could not check its database with a round trip, and continues "
        + "without that check. {reason}")]
    public static partial void DatabaseNotChecked(
        this ILogger logger, string context, string reason);

    [LoggerMessage(908, LogLevel.Warning,
        "The outbox of {context} had a delayed message for '{topic}' with the id of a published "
        + "one, so it counted as a retry and was not published. To set a timer again, use a "
        + "DelayKey instead of a message id.")]
    public static partial void DelayedRowRepeated(
        this ILogger logger, string context, string topic);

    [LoggerMessage(909, LogLevel.Warning,
        "The outbox of {context} continues to publish to '{topic}', but keeps the rows until peers "
        + "have acknowledged their messages. {reason}")]
    public static partial void RowsUnacknowledged(
        this ILogger logger, string context, string topic, string reason);

    [LoggerMessage(910, LogLevel.Warning,
        "The outbox of {context} continues in '{topic}' without the last messages of an instance "
        + "that has stopped, because no connected peer has them. They are lost if no disk has "
        + "them, and out of order if they arrive later.")]
    public static partial void HandoverSkipped(this ILogger logger, string context, string topic);

    [LoggerMessage(911, LogLevel.Information,
        "The outbox of {context} has no node in this process. Its rows wait for an instance that "
        + "has one.")]
    public static partial void RelayAbsent(this ILogger logger, string context);

    [LoggerMessage(912, LogLevel.Warning,
        "The SQLite database of {context} has no write-ahead log, so SaveChanges can fail with "
        + "'database is locked' while the outbox reads. Run 'PRAGMA journal_mode=WAL' on it once.")]
    public static partial void WriteAheadLogMissing(this ILogger logger, string context);

    [LoggerMessage(919, LogLevel.Information,
        "The outbox of {context} was a copy, and was cleared of {count} unpublished row(s).")]
    public static partial void CopyCleared(this ILogger logger, string context, int count);
}
