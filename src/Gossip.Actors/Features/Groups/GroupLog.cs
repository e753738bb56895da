using Gossip.Actors.Features.Groups.Rules;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Groups;

/// <summary>The log messages of consumer groups.</summary>
internal static partial class GroupLog
{
    [LoggerMessage(EventId = 280, Message =
        "Consumer group '{group}' of topic '{topic}' failed to handle message {id}{label} in "
        + "attempt {attempt}. {outlook}")]
    public static partial void HandlerFailed(
        this ILogger logger, LogLevel level, string group, TopicName topic, string id, string label,
        int attempt, string outlook, Exception error);

    [LoggerMessage(EventId = 1590, Message =
        "Consumer group '{group}' of topic '{topic}' failed to handle a batch of {count} messages, "
        + "which then passed in smaller batches. If this recurs, lower MaxBatchSize.")]
    public static partial void BatchFailed(
        this ILogger logger, LogLevel level, string group, TopicName topic, int count,
        Exception error);

    [LoggerMessage(1591, LogLevel.Warning,
        "Consumer group '{group}' of topic '{topic}' now handles one message at a time, because "
        + "middleware reads MessageContext.Message. To get batches, let it read "
        + "MessageContext.Messages.")]
    public static partial void BatchesGivenUp(
        this ILogger logger, string group, TopicName topic, Exception error);

    [LoggerMessage(281, LogLevel.Error,
        "Consumer group '{group}' of topic '{topic}' gave up on message {id}{label} in attempt "
        + "{attempts}, and wrote it to the topic '{deadLetterTopic}'. The error was: {error}")]
    public static partial void DeadLetterWritten(
        this ILogger logger, string group, TopicName topic, string id, string label, int attempts,
        TopicName deadLetterTopic, string error);

    [LoggerMessage(282, LogLevel.Error,
        "Consumer group '{group}' of topic '{topic}' lost {entries} entries: no reachable member "
        + "holds them, normally because retention deleted them before they were handled.")]
    public static partial void GroupLostEntries(
        this ILogger logger, string group, TopicName topic, long entries);

    [LoggerMessage(283, LogLevel.Warning, "Consumer group '{group}' of topic '{topic}': {problem}")]
    public static partial void GroupHasProblem(
        this ILogger logger, string group, TopicName topic, string problem);

    [LoggerMessage(284, LogLevel.Error,
        "Consumer group '{group}' of topic '{topic}' cannot {action}, and will retry. {reason}")]
    public static partial void GroupCannot(
        this ILogger logger, string group, TopicName topic, string action, string reason);

    [LoggerMessage(285, LogLevel.Error,
        "The stored progress of consumer group '{group}' is damaged and is ignored. Unless another "
        + "member has the progress, the group handles its messages again.")]
    public static partial void GroupStateDamaged(this ILogger logger, string group);

    [LoggerMessage(286, LogLevel.Warning,
        "Consumer group '{group}' of topic '{topic}' runs message {id}{label} again (attempt "
        + "{attempt}). A worker ended while only this message was running.")]
    public static partial void AttemptInterrupted(
        this ILogger logger, string group, TopicName topic, string id, string label, int attempt);

    [LoggerMessage(287, LogLevel.Warning,
        "Consumer group '{group}' of topic '{topic}' skips message {id} and others like it. "
        + "{reason}")]
    public static partial void GroupSkipsUnknownType(
        this ILogger logger, string group, TopicName topic, string id, string reason);

    [LoggerMessage(290, LogLevel.Warning,
        "Consumer group '{group}' of topic '{topic}' does not know the type of message "
        + "{id}{label}. Such messages fail, and delay the later ones with their keys. If the group "
        + "does not need them, register it with WithEventHandler, or set its option "
        + "SkipUnknownTypes.")]
    public static partial void GroupFailsAtUnknownType(
        this ILogger logger, string group, TopicName topic, string id, string label);

    [LoggerMessage(291, LogLevel.Error,
        "The function IsPermanentFailure of consumer group '{group}' of topic '{topic}' has thrown "
        + "an exception. The handler's failure is treated as temporary.")]
    public static partial void FailureRuleFailed(
        this ILogger logger, string group, TopicName topic, Exception error);

    [LoggerMessage(288, LogLevel.Warning,
        "Consumer group '{group}' of topic '{topic}' is created although this node has not caught "
        + "up with its peers. It will also handle older messages that arrive later.")]
    public static partial void GroupStartsBehind(
        this ILogger logger, string group, TopicName topic);

    [LoggerMessage(289, LogLevel.Information,
        "This node remembers only the last {limit} deletions of consumer groups, and forgets that "
        + "of '{group}' of topic '{topic}'. A member that missed it can bring the group back.")]
    public static partial void DeletionForgotten(
        this ILogger logger, string group, TopicName topic, int limit);

    [LoggerMessage(650, LogLevel.Warning,
        "Consumer group '{group}' of topic '{topic}' has been running message {id}{label} alone "
        + "for six times WorkerTimeout. Other messages no longer wait for it, except those with "
        + "its key.")]
    public static partial void SuspectIsSlow(
        this ILogger logger, string group, TopicName topic, string id, string label);

    [LoggerMessage(723, LogLevel.Information,
        "Consumer group '{group}' of topic '{topic}' canceled the handler of message {id}{label}, "
        + "because its worker is leaving. The message will be handled again. A handler gets "
        + "LeaveTimeout to finish. At shutdown, it gets at most half of "
        + "HostOptions.ShutdownTimeout, or else times.handler-stop-timeout or a quarter of "
        + "times.stop-timeout. To give it more, raise the limit that applies.")]
    public static partial void HandlerCanceled(
        this ILogger logger, string group, TopicName topic, string id, string label);

    [LoggerMessage(722, LogLevel.Warning,
        "Consumer group '{group}' of topic '{topic}' abandoned the handler of message {id}{label}, "
        + "which did not return when its worker left. The message will be handled again. Make the "
        + "handler observe its cancellation token.")]
    public static partial void HandlerAbandoned(
        this ILogger logger, string group, TopicName topic, string id, string label);

    [LoggerMessage(292, LogLevel.Information,
        "This node's worker of consumer group '{group}' of topic '{topic}' is {state}.")]
    public static partial void PauseChanged(
        this ILogger logger, string group, TopicName topic, string state);

    [LoggerMessage(422, LogLevel.Debug,
        "Consumer group '{group}' of topic '{topic}' has the filter {filter}. Other messages count "
        + "as handled for the whole group.")]
    public static partial void GroupHasFilter(
        this ILogger logger, string group, TopicName topic, PayloadFilter filter);

    public static string Describe(GroupWarning warning) => warning switch
    {
        GroupWarning.StartTakenBack =>
            "Another member knew the group already, so its start is taken back. The group also "
            + "handles the earlier messages that it has not handled yet.",
        GroupWarning.Revived =>
            "The group was deleted on a member that did not know of a running worker. It continues "
            + "with that worker's progress. To delete it, stop all workers first.",
        _ =>
            "No worker handles some message types any longer that one handled before. Messages of "
            + "these types are now skipped, or become dead letters if the type is not registered.",
    };

    /// <summary>Says for each problem what it causes, and what to do.</summary>
    public static IEnumerable<string> Describe(GroupProblems problems) =>
        from problem in Enum.GetValues<GroupProblems>()
        where (problems & problem) != 0
        select problem switch
        {
            GroupProblems.Isolated =>
                "None of the connected peers that replicate the topic is a cluster member or an "
                + "invited writer with support for consumer groups. If they run workers, each "
                + "handles every message. Give all instances the same member-secret-file.",
            GroupProblems.RulesDiffer =>
                "Another worker has other values for Filter, RunOnOneNode or PinnedWorkers. Some "
                + "buckets wait until all workers have the same.",
            GroupProblems.MessagesMissing =>
                "This node has deleted, or could not get, entries that the group has not handled. "
                + "If another member still holds them, start a worker there.",
            GroupProblems.TypesDiffer =>
                "Another worker handles other message types. A bucket waits at a message that only "
                + "another worker handles, until six times WorkerTimeout after that worker has "
                + "gone; then the message is skipped. Give all workers of a group the same types, "
                + "and each service its own group.",
            GroupProblems.SuspectsRunAlone =>
                "Workers ended twice without finishing their messages. The messages that were "
                + "running now run one at a time, and one that keeps ending its process becomes "
                + "a dead letter.",
            _ =>
                "The topic has so many logs that only a part of the progress reaches other nodes. "
                + "Messages may be handled again when their buckets move.",
        };
}
