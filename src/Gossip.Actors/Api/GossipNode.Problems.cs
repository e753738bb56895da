namespace Gossip.Actors;

/// <summary>The node's background jobs and its list of problems.</summary>
public sealed partial class GossipNode
{
    internal NodeJobs Jobs => _node.Frame.Jobs;

    internal OutageLog Outage => _node.Context.Outage;

    internal NodeProblems Problems => _node.Frame.Problems;

    internal NodeReadiness Readiness => _node.Status.Readiness;

    /// <inheritdoc cref="NodeReadiness.Faults"/>
    internal IEnumerable<string> ReadinessFaults => _node.Status.Readiness.Faults;

    /// <summary>
    /// Adds problems of your own to <see cref="NodeStatus.Problems"/>. They appear in the health
    /// check, <c>/readyz</c>, <c>gossip status</c>, the dashboard and the metric
    /// <c>gossip_problems</c>, and the node logs the start and the end of each.
    /// </summary>
    /// <param name="findProblems">
    /// Returns the problems that exist now. It is called for every read of the list, on any thread
    /// but never concurrently. It must answer from memory, because the health check waits for it.
    /// If it takes a lock, do not read the status or use the registration while you hold that lock.
    /// </param>
    /// <param name="hasOwnHealthCheck">
    /// True if another health check reports these problems, so that <c>gossip</c> leaves them out.
    /// </param>
    /// <returns>Dispose of it to remove the source. Otherwise, it lasts as long as the node.
    /// </returns>
    public IProblemRegistration AddProblemSource(
        Func<IEnumerable<NodeProblem>> findProblems, bool hasOwnHealthCheck = false)
    {
        ArgumentNullException.ThrowIfNull(findProblems);
        return Problems.AddSource(findProblems, hasOwnHealthCheck);
    }
}
