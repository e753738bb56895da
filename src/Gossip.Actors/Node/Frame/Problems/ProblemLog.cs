using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Frame.Problems;

/// <summary>Logs the start and the end of problems.</summary>
internal sealed partial class ProblemLog(
    ILogger logger, OutageLog outage, Func<bool> isNodeStopping, Func<string, string> makeReadable)
{
    public void ReportStarted(List<NodeProblem> problems)
    {
        if (problems.Find(problem => problem.IsOutage) is { } failure)
        {
            outage.Note(makeReadable($"{failure} [{failure.Code}]"));
        }

        var logged = problems.Where(p => p is { StartLevel: not LogLevel.None, IsOutage: false });
        foreach (var (first, text) in ProblemText.Summarize(logged))
        {
            var line = makeReadable(text);
            ProblemStarted(logger, first.StartLevel, line, first.Code, first.Error);
        }
    }

    public void ReportEnded(IEnumerable<NodeProblem> problems) =>
        Report(problems, "has ended", "have ended");

    /// <summary>A source is removed when its service stops, which solves nothing.</summary>
    public void ReportRemoved(IEnumerable<NodeProblem> problems) =>
        Report(problems, "is no longer checked", "are no longer checked");

    /// <summary>The message is not repeated, because it would read like a new alarm.</summary>
    private static NodeProblem DescribeEnd(NodeProblem problem, string outcome)
    {
        var subject = problem.Subject is null ? "" : $" of '{problem.Subject}'";
        var topic = problem.Topic is null ? "" : $" in topic '{problem.Topic}'";
        return problem with { Message = $"The problem{subject}{topic} {outcome}.", Remedy = "" };
    }

    /// <summary>A problem that ends only because the node stops has not been solved.</summary>
    private void Report(IEnumerable<NodeProblem> ended, string outcome, string outcomeOfMany)
    {
        if (isNodeStopping())
        {
            return;
        }

        var lines = ProblemText.Summarize(
            ended.Where(problem => !problem.IsOutage).Select(one => DescribeEnd(one, outcome)),
            outcomeOfMany);
        foreach (var (first, text) in lines)
        {
            var line = makeReadable(text);
            ProblemEnded(logger, line, first.Code);
        }
    }

    [LoggerMessage(EventId = 1100, Message = "{problem} [{code}]")]
    private static partial void ProblemStarted(
        ILogger logger, LogLevel level, string problem, string code, Exception? error);

    [LoggerMessage(1101, LogLevel.Information, "{problem} [{code}]")]
    private static partial void ProblemEnded(ILogger logger, string problem, string code);
}
