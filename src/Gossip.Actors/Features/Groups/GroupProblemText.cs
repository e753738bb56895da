using Gossip.Actors.Features.Groups.Rules;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Groups;

/// <summary>Describes what hinders the workers of a group, and what to do about it.</summary>
internal static class GroupProblemText
{
    private const string ForSomeKeys = "for some keys";

    /// <summary>
    /// A node cannot know the bucket of a message that it lacks, and goes on with all others.
    /// </summary>
    private const string AtMissingMessages = "for some messages";

    public static IEnumerable<string> Describe(GroupView view, TopicName topic, Did self) =>
    [
        .. view.Hold is null ? [] : new[] { $"{ProblemOf(view, topic)}" },
        .. view.Stalls.Select(stall => Explain(stall, topic, view.Id.Name))
            .Select(stall => $"{stall.Message} {stall.Remedy}"),
        .. view.Workers.Where(worker => worker.Stuck != 0 && worker.Node != self)
            .SelectMany(worker => DescribeStalls(worker, view, topic)),
        .. view.Workers.Where(worker => worker.Run == 0 && view.State.Pauses.IsGroupPaused)
            .Select(worker => $"Worker '{worker.ShownName}' runs release 0.6.0, and takes messages "
                + "although the group is paused. Upgrade or stop its instance."),
        .. GroupLog.Describe(view.Problems),
        .. view.Workers.Where(worker => worker.Condition != TopicCondition.Current)
            .Select(DescribeCondition),
    ];

    /// <summary>
    /// All stalls of a group are one problem, because a cause can change or spread to other buckets
    /// while the work stays stuck.
    /// </summary>
    public static NodeProblem ProblemOf(GroupView view, TopicName topic)
    {
        var stalls = view.Stalls.Select(stall => Explain(stall, topic, view.Id.Name)).ToList();
        var (code, message, remedy) = view.Hold switch
        {
            WorkerHold.OtherApplication(var owner, var own) => (
                NodeProblemCodes.GroupOtherApplication,
                $"The group belongs to the application '{owner}', so this worker of '{own}' waits. "
                + "Otherwise, each application would get only some of the messages.",
                $"If '{own}' replaces '{owner}', set the group's option FormerApplicationName to "
                + $"'{owner}'. If both are one service, set ApplicationName to '{owner}'. "
                + "Otherwise, give this application's group another name. It then starts over."),
            WorkerHold.Renamed(var former) => (
                NodeProblemCodes.GroupRenamed,
                $"The group is new, and has the handler of the group '{former}', which this "
                + "process does not register. It waits, because it would handle all messages "
                + "again.",
                $"If you have renamed the group, restore the name '{former}', which keeps its "
                + "progress. Otherwise, "
                + (view.State.Exists
                    ? "choose its first message with 'gossip group reset'. "
                    : "set its option Start. StartAt.Now skips all messages that wait. ")
                + "From the beginning, it handles every message again, even with an inbox. It also "
                + $"begins there if you run: gossip group delete {topic} {former}"),
            _ => (
                NodeProblemCodes.GroupStuck,
                string.Join(' ', stalls.Select(stall => stall.Message)),
                string.Join(' ', stalls.Select(stall => stall.Remedy).Distinct())),
        };
        return new(code, $"Consumer group '{view.Id.Name}' of '{topic}': {message}", remedy)
        {
            Topic = topic.Value,
            Subject = view.Id.Name,
        };
    }

    public static NodeProblem IsolationOf(GroupId id, TopicName topic) => new(
        NodeProblemCodes.GroupNoMembers,
        $"Consumer group '{id.Name}' of '{topic}': No connected peer of the topic is a cluster "
        + "member, so each node with a worker handles every message.",
        "Give the nodes that share the work the same member secret. If this node is meant to work "
        + "alone, set groups-members-only = on.")
    {
        Topic = topic.Value,
        Subject = id.Name,

        // The directory logs it with the other problems of a group.
        StartLevel = LogLevel.None,
    };

    private static (string Message, string Remedy) Explain(
        GroupStall stall, TopicName topic, string group, string subject = "Work")
    {
        var id = $"{stall.Message}{stall.Label}";
        var (cause, remedy) = stall.Cause switch
        {
            StallCause.Held => (
                $"The handler or client that has message {id} has not finished it, or its batch.",
                "Find out what it waits for, or restart it. If a handler needs this long, raise "
                + "StuckAfter."),
            StallCause.Retried => (
                $"Message {id} keeps being retried, and the later messages with its key wait.",
                "Fix the error. The message becomes a dead letter after twelve hours, or after "
                + "MaxAttempts failures if that is set."),
            StallCause.TooManyWaiting => (
                "So many messages wait for others that have failed or are slow that all keys there "
                + $"wait. The limit is {MessagePicker.WaitingMax} messages for the whole group.",
                "Fix the failures. The waiting messages are then handled in order."),
            StallCause.EndsProcess => (
                $"Workers keep ending while they run message {id}.",
                "Find out why its handler ends the process. The message becomes a dead letter "
                + "after about a dozen ends, or after MaxAttempts attempts if that is set."),
            StallCause.WorkersDiffer => (
                $"Message {id} is left for a worker with other message types or another filter.",
                "Give all workers of the group the same types and options. If that worker is "
                + "paused, resume or stop it."),
            StallCause.Store => (
                "The worker cannot read messages, save its progress or write a dead letter.",
                "Look for the error in its node's log, and check its disk or database."),
            StallCause.NotFetched => (
                "Messages are waiting, but nothing fetches them from this worker.",
                "Fetch them, or stop the worker so that others get its buckets."),
            StallCause.SuspectRunning => (
                "A message that may have ended a process must run alone on the worker's node, and "
                + "a handler of another group is slow.",
                "Check the node's other groups."),
            StallCause.MessagesMissing => (
                "The worker's node has deleted, or could not get, messages that another member may "
                + "hold. The other messages do not wait for them.",
                "Start a worker on that member."),
            StallCause.NodeUnfit => (
                "The worker's node does not receive the topic's messages, and no other worker can "
                + "take over.",
                "Run 'gossip doctor' on that node, or start a worker on another."),
            _ when stall.IsPinned => (
                "No worker has taken up this work.",
                "Start every worker that PinnedWorkers names, give all workers the same options, "
                + "and look for one that is joining or leaving."),
            _ => (
                "No worker has taken up this work. A worker begins only when the others and its "
                + "store have answered, which an overloaded instance does late.",
                "Check the processor load and the database of each instance with a worker. If one "
                + "is overloaded, give it more processors or fewer groups. Also give all workers "
                + "the same options, and look for one that is joining or leaving."),
        };
        var place = stall.Cause == StallCause.MessagesMissing
            ? AtMissingMessages
            : stall.Cause == StallCause.Retried ? ForSomeKeys
            : PlaceOf(stall.Buckets);
        if (stall is { Cause: StallCause.TooManyWaiting }
            or { Cause: StallCause.Retried or StallCause.EndsProcess, IsFailing: true })
        {
            // The error is not named here, because health checks show problems to their callers.
            string[] one = [topic.Value, group, stall.Message?.ToString() ?? "ID"];
            remedy += " You can list the failing messages with their errors "
                + $"({ShellCommand.Format("gossip group failing", one[..2])}), retry one now "
                + $"({ShellCommand.Format("gossip group retry", one)}), or make it a dead letter "
                + $"({ShellCommand.Format("gossip group give-up", one)}), which the later messages "
                + "of its key then overtake.";
        }

        return ($"{subject} is stuck {place}. {cause}", remedy);
    }

    private static IEnumerable<string> DescribeStalls(
        GroupStatus worker, GroupView view, TopicName topic)
    {
        var subject = $"Worker '{worker.ShownName}'";
        var place = (worker.Stuck & ~worker.Missing.Except(view.State.Lost).Buckets) == 0
            ? AtMissingMessages
            : PlaceOf(worker.Stuck);
        return worker.Stalls.IsEmpty
            ? [$"{subject} is stuck {place}. It does not tell the cause, so read its node's log."]
            : worker.Stalls.Select(stall => Explain(stall, topic, view.Id.Name, subject))
                .Select(stall => $"{stall.Message} {stall.Remedy}");
    }

    private static string PlaceOf(ulong buckets) =>
        buckets == MessageRange.AllBuckets ? "for all keys" : ForSomeKeys;

    private static string DescribeCondition(GroupStatus worker)
    {
        var (cause, remedy) = worker.Condition switch
        {
            TopicCondition.WaitingForPolicy =>
                ("has not received the topic's policy", "Connect it to a node that has the topic."),
            TopicCondition.CatchingUp =>
                ("is still catching up with the topic", "This ends when it has caught up."),
            TopicCondition.CannotStore =>
                ("cannot store messages", "Check its disk or database."),
            _ => ("lacks messages that other members hold", "Run 'gossip diagnose' on that node."),
        };
        return $"The node of worker '{worker.ShownName}' {cause}, so the worker gets only buckets "
            + $"that no worker in a better condition can take. {remedy}";
    }
}
