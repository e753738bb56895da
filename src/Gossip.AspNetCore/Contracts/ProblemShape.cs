using Gossip.Actors;

namespace Gossip.AspNetCore.Contracts;

/// <summary>A <see cref="NodeProblem"/>. Since is in Unix milliseconds.</summary>
internal sealed record ProblemShape(
    string Code, string? Topic, string? Subject, string Message, string Remedy, long Since)
{
    public static ProblemShape Of(NodeProblem problem) => new(
        problem.Code, problem.Topic, problem.Subject, problem.Message, problem.Remedy,
        problem.Since.ToUnixTimeMilliseconds());

    public NodeProblem ToProblem() => new(Code, Message, Remedy)
    {
        Topic = Topic,
        Subject = Subject,
        Since = DateTimeOffset.FromUnixTimeMilliseconds(Since),
    };
}
