using System.Collections.Immutable;

namespace Gossip.AspNetCore.SignalR.Instances;

/// <summary>
/// One round trip to the other instances. An instance that has answered has handled everything
/// that this one had sent before, and the reverse. Only <see cref="FlushRounds"/> changes it.
/// </summary>
internal sealed class FlushRound(string id)
{
    private readonly TaskCompletionSource _ended =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private volatile ImmutableHashSet<string> _answered = [];

    public string Id => id;

    public TimeSpan StartedAt { get; set; }

    /// <summary>The nodes that were listening when the request was sent.</summary>
    public HashSet<string> Asked { get; } = [];

    /// <summary>The runs that are listening, according to those that have answered.</summary>
    public HashSet<long> ReportedRuns { get; } = [];

    /// <summary>Completes when no further answer is expected. It never fails.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Whether it has ended with an answer from every instance that seems to run.
    /// </summary>
    public bool IsAnsweredByAll { get; private set; }

    public bool IsAnsweredBy(string node) => _answered.Contains(node);

    public void NoteAnswer(string node, long[] otherRuns)
    {
        _answered = _answered.Add(node);
        ReportedRuns.UnionWith(otherRuns);
    }

    public void End(bool isAnsweredByAll)
    {
        IsAnsweredByAll = isAnsweredByAll;
        _ended.SetResult();
    }
}
