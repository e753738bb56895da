namespace Gossip.Actors.Api.Packages;

/// <summary>
/// Runs the background work of one instance of a package as jobs of the node, and lists their
/// failures as problems with the package's own codes. Thread-safe.
/// </summary>
internal sealed class PackageJobs : IDisposable
{
    private readonly NodeJobs _jobs;
    private readonly IProblemRegistration _source;

    public PackageJobs(GossipNode node, bool hasOwnHealthCheck = false)
    {
        _jobs = node.Jobs;
        _source = node.AddProblemSource(FindFailures, hasOwnHealthCheck);
    }

    public required TimeProvider Time { get; init; }

    /// <summary>Failures with the same code, topic and subject are one problem.</summary>
    public required Func<PackageJob, Exception, NodeProblem> DescribeFailure { get; init; }

    /// <summary>Tells this instance from others in the paths of the actors.</summary>
    public string? Owner { get; init; }

    /// <inheritdoc cref="Job.IsExpected"/>
    public Func<Exception, bool>? IsExpected { get; init; }

    /// <summary>Starts a job, which ends when the token is canceled or the node stops.</summary>
    /// <returns>A task that completes after the job's last step. It never fails.</returns>
    public Task Start(PackageJob job, CancellationToken stop)
    {
        var described = new Job(job.Name, $"The node cannot {job.Work}", job.Run)
        {
            Topic = job.Topic,
            Owner = Owner,
            FirstDelay = job.FirstDelay,
            Interval = job.Interval,
            HasLongPasses = job.HasLongPasses,
            RetryDelay = job.RetryDelay,
            IsExpected = IsExpected,
            HasRecovered = job.HasRecovered,
            Finish = job.Finish,
            Package = new(Time, _source, error => DescribeFailure(job, error), job.LogFailure),
        };
        return _jobs.Start(described, stop).Ended;
    }

    /// <summary>Returns the problems of the jobs that are failing now.</summary>
    public IEnumerable<NodeProblem> FindFailures() =>
        _jobs.FindProblems(job => job.Package is { } package && package.Source == _source);

    /// <summary>Ends the reports. It does not stop the jobs.</summary>
    public void Dispose() => _source.Dispose();
}
