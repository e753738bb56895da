using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>Log messages about the failures and upgrades of topic actors.</summary>
internal static partial class TopicActorLog
{
    [LoggerMessage(
        793, LogLevel.Warning,
        "Topic actor {name} of {topic} is still busy while the node stops, so it is canceled, and "
        + "may get its current entry again. To give it more time, raise "
        + "HostOptions.ShutdownTimeout, or set or raise times.handler-stop-timeout.")]
    public static partial void ActorCanceled(this ILogger logger, string name, string topic);

    [LoggerMessage(
        220, LogLevel.Error,
        "Topic actor {name} of {topic} is parked at position {position}, and will try again by "
        + "itself.")]
    public static partial void ActorRetries(
        this ILogger logger, string name, string topic, long? position, Exception fault);

    [LoggerMessage(
        222, LogLevel.Error,
        "Topic actor {name} of {topic} stays parked after {retries} retries, because each of them "
        + "replays the whole topic. Resume it. To retry without a limit, call State or Stateless "
        + "in its constructor.")]
    public static partial void ActorRetriesEnded(
        this ILogger logger, string name, string topic, int retries);

    [LoggerMessage(
        223, LogLevel.Error,
        "Topic actor {name} of {topic} skips {count} message(s) at position {position}. "
        + "Dead-letter topic: {deadLetters}.")]
    public static partial void ActorGivesUp(
        this ILogger logger, string name, string topic, int? count, long? position,
        string deadLetters, Exception fault);

    [LoggerMessage(
        224, LogLevel.Warning,
        "The state of topic actor {name} is saved with Hyperion instead of JSON, so a change of "
        + "its type will need a replay from the first entry. Reason: {reason}")]
    public static partial void StateNotJson(this ILogger logger, string name, string reason);

    [LoggerMessage(
        225, LogLevel.Information,
        "Topic actor {name} now knows message types that it skipped earlier ({types}), and is "
        + "replayed from position {position}.")]
    public static partial void ActorRewinds(
        this ILogger logger, string name, string types, ulong position);

    [LoggerMessage(
        226, LogLevel.Warning,
        "Topic actor {name} has skipped too many unknown message types to list them. For a "
        + "limited time, a version that knows any new type will be replayed.")]
    public static partial void TooManyUnknownTypes(this ILogger logger, string name);

    [LoggerMessage(
        228, LogLevel.Warning,
        "The retention hold for messages that topic actor {name} has skipped could not be "
        + "stored: {reason}")]
    public static partial void HoldNotKept(this ILogger logger, string name, string reason);

    [LoggerMessage(
        229, LogLevel.Warning,
        "The file {file} cannot be used: {reason} After a crash, IsReplaying may be false for "
        + "messages that were handled, and a message that ends the process is not detected.")]
    public static partial void BookmarksNotKept(this ILogger logger, string file, string reason);

    [LoggerMessage(
        230, LogLevel.Information, "Topic actor {name} is waiting for its database to start.")]
    public static partial void ActorWaits(this ILogger logger, string name);
}
