using Gossip.Actors;
using Gossip.Actors.Packages;

namespace Gossip.Host.Server;

/// <summary>Reloads one of the command's files in a job, until the node stops.</summary>
internal static class ReloadJob
{
    public static void Start(GossipNode node, string name, Action reload, TimeProvider time)
    {
        var jobs = new PackageJobs(node) { Time = time, DescribeFailure = Describe };
        var job = new PackageJob(name, "reload a file", stop => Task.Run(reload, stop))
        {
            FirstDelay = WatchedFiles.Interval,
            Interval = WatchedFiles.Interval,
            RetryDelay = WatchedFiles.Interval,
        };
        jobs.Start(job, CancellationToken.None);
    }

    private static NodeProblem Describe(PackageJob job, Exception error) => new(
        NodeProblemCodes.JobFailed,
        $"The node cannot {job.Work}, and keeps trying. Job {job.Name} failed: {error.Message}",
        "If this lasts, restart the node so that it reads the file again.")
    {
        Subject = job.Name,
        Error = error,
    };
}
