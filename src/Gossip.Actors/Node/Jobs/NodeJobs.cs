using System.Collections.Concurrent;
using Akka.Actor;

namespace Gossip.Actors.Node.Jobs;

/// <summary>
/// Starts background work as children of the supervisor's child <c>jobs</c>, and lists the jobs
/// that fail as problems. Thread-safe.
/// </summary>
internal sealed class NodeJobs
{
    private readonly NodeContext _node;
    private readonly Func<bool> _isNodeStopping;
    private readonly IProblemRegistration _problems;
    private readonly ConcurrentDictionary<RunningJob, bool> _running = new();
    private IActorRef? _supervisor;

    /// <param name="node">The node, whose stop ends every job.</param>
    /// <param name="problems">Receives the failures.</param>
    /// <param name="isNodeStopping">Whether the node has begun to refuse calls.</param>
    public NodeJobs(NodeContext node, NodeProblems problems, Func<bool> isNodeStopping)
    {
        (_node, _isNodeStopping) = (node, isNodeStopping);
        _problems = problems.AddSource(() => FindProblems(job => job.Package is null));
    }

    /// <summary>Lets a test wrap the function of each job, for example to make it fail.</summary>
    public Func<Job, Job> Decorate { get; init; } = job => job;

    public IEnumerable<RunningJob> All => _running.Select(job => job.Key);

    public bool IsNodeStopping => _isNodeStopping();

    public void RunBelow(IActorRef supervisor) => _supervisor = supervisor;

    /// <summary>Starts a job, which ends when any of the tokens is canceled or the node stops.
    /// </summary>
    public RunningJob Start(Job job, params ReadOnlySpan<CancellationToken> stops)
    {
        var supervisor = _supervisor ?? throw new InvalidOperationException(
            $"Job {job.Subject} was started before the node's supervisor.");
        var running = new RunningJob(Decorate(job), _node, this, [_node.Stopping, .. stops]);
        _running[running] = true;
        running.Open();
        supervisor.Tell(new JobSupervisor.Start(running), ActorRefs.NoSender);
        return running;
    }

    public void Remove(RunningJob job) => _running.TryRemove(job, out _);

    /// <summary>Logs a failure or a recovery now, however soon it is over.</summary>
    public void RefreshProblems(Job job) => (job.Package?.Source ?? _problems).Refresh();

    public IEnumerable<NodeProblem> FindProblems(Func<Job, bool> selects) =>
        All.Where(job => selects(job.Job)).Select(job => job.Problem).OfType<NodeProblem>();
}
