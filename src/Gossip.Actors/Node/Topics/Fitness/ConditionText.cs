using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Topics.Fitness;

/// <summary>Describes the cause of a topic's condition and its remedy, for people.</summary>
internal static class ConditionText
{
    private const string CheckLinkAndDisk =
        "If it lasts, check the link, the disk and the CPU load, and run: gossip doctor";

    /// <summary>Returns one text for each cause that these topics have.</summary>
    public static IEnumerable<string> Describe(IEnumerable<TrackedTopic> topics, Did self) =>
        from tracked in topics
        group tracked.Topic.Name by tracked.Report.Cause into same
        orderby same.Key
        select Describe(same.Key, same, self);

    public static string Describe(FitnessCause cause, IEnumerable<TopicName> names, Did self)
    {
        var (message, remedy) = Explain(cause, List(names), self);
        return remedy is null ? message : $"{message} {remedy}";
    }

    /// <summary>Returns a problem for each topic, but only one for a store that fails.</summary>
    public static List<NodeProblem> ProblemsOf(List<TrackedTopic> topics, Did self)
    {
        var problems = topics.ConvertAll(tracked => ProblemOf(tracked, self));
        var unstored = problems.FindAll(problem => problem.Code == NodeProblemCodes.TopicNotStored);
        if (unstored.Count > 1)
        {
            problems.RemoveAll(problem => problem.Code == NodeProblemCodes.TopicNotStored);
            problems.Add(unstored[0] with
            {
                Topic = null,
                Message = "This node cannot store the messages of its topics.",
            });
        }

        return problems;
    }

    public static string List(IEnumerable<TopicName> topics) =>
        ProblemText.ListTopics(topics.Select(name => name.Value));

    /// <summary>The failure of a store is logged where it happens.</summary>
    private static NodeProblem ProblemOf(TrackedTopic tracked, Did self)
    {
        var (cause, name) = (tracked.Report.Cause, tracked.Topic.Name);
        var (message, remedy) = Explain(cause, List([name]), self);
        remedy ??= $"This ends by itself. {CheckLinkAndDisk}";
        return new(CodeOf(cause), message, remedy)
        {
            Topic = name.Value,
            Area = ProblemArea.Topic,
            StartLevel = cause == FitnessCause.StoreFails ? LogLevel.None : LogLevel.Warning,
        };
    }

    private static string CodeOf(FitnessCause cause) => cause switch
    {
        FitnessCause.NoPolicy => NodeProblemCodes.TopicNoPolicy,
        FitnessCause.NotInvited => NodeProblemCodes.TopicNotInvited,
        FitnessCause.NoAnswer => NodeProblemCodes.TopicNoAnswer,
        FitnessCause.Interrupted => NodeProblemCodes.TopicInterrupted,
        FitnessCause.Lagging => NodeProblemCodes.TopicBehind,
        FitnessCause.Blocked => NodeProblemCodes.TopicBlocked,
        FitnessCause.StoreFails => NodeProblemCodes.TopicNotStored,
        _ => NodeProblemCodes.TopicCatchingUp,
    };

    /// <summary>The steps of an ordinary catch-up need no remedy.</summary>
    private static (string Message, string? Remedy) Explain(
        FitnessCause cause, string topics, Did self)
    {
        var catchingUp = $"This node is still catching up on {topics}";
        return cause switch
        {
            FitnessCause.NoPolicy => (
                $"This node has not received the policy of {topics}, so it can neither read nor "
                + "publish there.",
                "Check that it is connected to the owner or another invited node, and that the "
                + $"owner has run 'gossip topics invite TOPIC {self}'."),
            FitnessCause.NotInvited => (
                $"This node has no invitation to {topics}, so it receives no messages there.",
                $"Leave the topic, or ask the owner to run 'gossip topics invite TOPIC {self}'."),
            FitnessCause.Searching => (
                $"{catchingUp}: it is waiting for cluster members to answer, for at most "
                + "times.catch-up-timeout.",
                null),
            FitnessCause.Receiving =>
                ($"{catchingUp}: it is receiving messages from its peers.", null),
            FitnessCause.MembersReceiving =>
                ($"{catchingUp}: its peers are still receiving messages themselves.", null),
            FitnessCause.Applying =>
                ($"{catchingUp}: it is applying the messages that it received.", null),
            FitnessCause.NoAnswer => (
                $"This node continues without having caught up on {topics}, because no established "
                + "member answered within times.catch-up-timeout.",
                "That is normal in a new cluster. Otherwise, do not replace other nodes, and check "
                + "the connections with: gossip peers"),
            FitnessCause.KeptOut => (
                $"{catchingUp}: it is empty, and a node at a bootstrap address is silent or "
                + "refuses it.",
                "Repair or stop that node, or correct the member secret. To see the address and "
                + "the reason, run: gossip peers"),
            FitnessCause.Interrupted => (
                $"This node has only a part of {topics}, because the peer that was sending the "
                + "messages has disconnected.",
                "Start that peer again, and do not replace other nodes until this one has caught "
                + "up. If the peer's data is lost, restart this node to accept that."),
            FitnessCause.GapRemains => (
                $"This node cannot deliver all of {topics} yet, because it is still asking peers "
                + "for old messages that its members have deleted.",
                "If this lasts, look for a slow peer with: gossip peers"),
            FitnessCause.Lagging => (
                $"This node has been behind its peers in {topics} for more than "
                + $"{TopicFitness.BehindAfter.TotalSeconds} seconds.",
                $"That is normal after an outage. {CheckLinkAndDisk}"),
            FitnessCause.Blocked => (
                $"Messages in {topics} cannot be delivered, because earlier ones have not arrived.",
                "Connect a node that has them, or give them up with gossip topics skip. To list "
                + "them, run: gossip topics show TOPIC"),
            FitnessCause.StoreFails => (
                $"This node cannot store the messages of {topics}.",
                "Check its disk or database; its log has the error."),
            _ => ($"This node has not synchronized {topics} with all members yet.", null),
        };
    }
}
