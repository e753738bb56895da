using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Node.Frame.Problems;

namespace Gossip.Tests.Nodes;

/// <summary>Selects from <see cref="NodeStatus.Problems"/>, in the words that people see.</summary>
internal static class ShownProblems
{
    private static readonly string[] ConsumerCodes =
    [
        NodeProblemCodes.ReaderStuck, NodeProblemCodes.MessageUnreadable,
        NodeProblemCodes.GroupStuck, NodeProblemCodes.ResponderStuck,
        NodeProblemCodes.ActorParked, NodeProblemCodes.ActorWaiting, NodeProblemCodes.JobFailed,
    ];

    /// <summary>Describes the stuck consumers and the failed jobs; null if there are none.
    /// </summary>
    public static string? ConsumerFault(this GossipNode node) =>
        Describe(node, p => p.Area != ProblemArea.Topic && ConsumerCodes.Contains(p.Code))
            is [_, ..] lines ? string.Join(' ', lines) : null;

    public static string[] TopicWarnings(this GossipNode node) =>
        Describe(node, problem => problem.Area == ProblemArea.Topic);

    private static string[] Describe(GossipNode node, Func<NodeProblem, bool> selects) =>
        [.. ProblemText.Summarize(node.Status().Problems.Where(selects)).Select(line => line.Text)];
}
