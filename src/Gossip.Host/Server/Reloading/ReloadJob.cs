using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Api.Packages.Files;

namespace Gossip.Host.Server;

/// <summary>Reloads one of the command's files in a job, until the node stops.</summary>
internal static class ReloadJob
{
    /// <summary>A file counts once two looks agree, because it may be being rewritten.</summary>
    private static readonly TimeSpan SecondLookDelay = TimeSpan.FromMilliseconds(100);

    public static void Start(GossipNode node, string name, Action reload, TimeProvider time)
    {
        var job = Create(name, reload) with
        {
            FirstDelay = WatchedFiles.Interval,
            Interval = WatchedFiles.Interval,
        };
        JobsOf(node, time).Start(job, CancellationToken.None);
    }

    /// <summary>Returns a function that starts a single reload.</summary>
    public static Action Prepare(GossipNode node, string name, Action reload, TimeProvider time)
    {
        var jobs = JobsOf(node, time);
        var look = Create(name, reload);
        return () => jobs.Start(look with { Run = LookTwiceAsync }, CancellationToken.None);

        async Task LookTwiceAsync(CancellationToken stop)
        {
            await look.Run(stop);
            await Task.Delay(SecondLookDelay, time, stop);
            await look.Run(stop);
        }
    }

    private static PackageJobs JobsOf(GossipNode node, TimeProvider time) =>
        new(node) { Time = time, DescribeFailure = Describe };

    private static PackageJob Create(string name, Action reload) =>
        new(name, "reload a file", stop => Task.Run(reload, stop))
        {
            RetryDelay = WatchedFiles.Interval,
        };

    private static NodeProblem Describe(PackageJob job, Exception error) => new(
        NodeProblemCodes.JobFailed,
        $"The node cannot {job.Work}, and keeps trying. Job {job.Name} failed: {error.Message}",
        "If this lasts, restart the node so that it reads the file again.")
    {
        Subject = job.Name,
        Error = error,
    };
}
