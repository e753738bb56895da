using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Runtime;

/// <summary>Logs the start and the end of problems.</summary>
internal sealed partial class ProblemLog(NodeContext node)
{
    public void ReportStarted(IEnumerable<NodeProblem> problems)
    {
        var logged = problems.Where(problem => problem.StartLevel != LogLevel.None);
        foreach (var (first, text) in ProblemText.Summarize(logged))
        {
            ProblemStarted(node.Logger, first.StartLevel, text, first.Code, first.Error);
        }
    }

    /// <summary>A problem that ends only because the node stops has not been solved.</summary>
    public void ReportEnded(IEnumerable<NodeProblem> problems)
    {
        if (node.Stopping.IsCancellationRequested)
        {
            return;
        }

        foreach (var (first, text) in ProblemText.Summarize(problems.Select(DescribeEnd)))
        {
            ProblemEnded(node.Logger, text, first.Code);
        }
    }

    /// <summary>The message is not repeated, because it would read like a new alarm.</summary>
    private static NodeProblem DescribeEnd(NodeProblem problem)
    {
        var subject = problem.Subject is null ? "" : $" of '{problem.Subject}'";
        var topic = problem.Topic is null ? "" : $" in topic '{problem.Topic}'";
        return problem with { Message = $"The problem{subject}{topic} has ended.", Remedy = "" };
    }

    [LoggerMessage(EventId = 1100, Message = "{problem} [{code}]")]
    private static partial void ProblemStarted(
        ILogger logger, LogLevel level, string problem, string code, Exception? error);

    [LoggerMessage(1101, LogLevel.Information, "{problem} [{code}]")]
    private static partial void ProblemEnded(ILogger logger, string problem, string code);
}
