using Microsoft.Extensions.Logging;

namespace Gossip.Actors;

/// <summary>
/// Something that needs attention on a node that otherwise works. A node is degraded while it has
/// any problem. The code, the topic and the subject together identify a problem.
/// </summary>
/// <param name="Code">
/// A stable name for the kind of problem, such as <c>job-failed</c>. It becomes the label of a
/// metric, so it must not contain ids or other values that vary. See
/// <see cref="NodeProblemCodes"/>.
/// </param>
/// <param name="Message">What is wrong, in whole sentences. The wording can change.</param>
/// <param name="Remedy">What an operator can do about it, in whole sentences.</param>
public sealed record NodeProblem(string Code, string Message, string Remedy)
{
    /// <summary>
    /// The topic that is affected; null if the problem is not about one topic. It is the full name,
    /// unless the topic has yet to arrive from the hub. A token that is limited to some topics sees
    /// only the problems of those topics.
    /// </summary>
    public string? Topic { get; init; }

    /// <summary>
    /// The job, consumer or other part that is affected; null if the code and the topic say it all.
    /// </summary>
    public string? Subject { get; init; }

    /// <summary>When the node first saw the problem. The node sets this value.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>
    /// An exception that a source wants to have logged with the start of the problem. It is null in
    /// the problems that the node returns.
    /// </summary>
    public Exception? Error { get; init; }

    internal ProblemArea Area { get; init; }

    /// <summary>Whether another health check than <c>gossip</c> reports the problem.</summary>
    internal bool HasOwnHealthCheck { get; init; }

    /// <summary>None if the source logs the start, with details that only the log may show.
    /// </summary>
    internal LogLevel StartLevel { get; init; } = LogLevel.Warning;

    /// <summary>Whether it is logged only as a part of an outage.</summary>
    internal bool IsOutage { get; init; }

    /// <summary>Returns the message and the remedy.</summary>
    public override string ToString() => $"{Message} {Remedy}".TrimEnd();
}
