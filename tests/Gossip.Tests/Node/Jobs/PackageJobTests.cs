using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Tests.Jobs;

/// <summary>What the jobs of a package add to the rule that <see cref="JobTests"/> checks.
/// </summary>
[Row("G33")]
public sealed class PackageJobTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private static readonly PackageJob Failing =
        new("test-read", "read", _ => throw new IOException("It is broken.")) { RetryDelay = Hour };

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task A_long_pass_recovers_while_it_runs_by_the_clock_of_its_package()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", options => options);
        using var jobs = CreateJobs(node);
        using var other = CreateJobs(node);
        var attempts = 0;
        var job = Failing with
        {
            Run = stop => ++attempts == 1
                ? Failing.Run(stop)
                : Task.Delay(Timeout.InfiniteTimeSpan, _time, stop),
            Interval = Hour,
            HasLongPasses = true,
        };

        _ = jobs.Start(job, CancellationToken.None);

        await UntilAsync(() => jobs.FindFailures().Any());
        Assert.Equal("test-failed", Assert.Single(node.Status().Problems).Code);
        Assert.Empty(other.FindFailures());
        await UntilAsync(() =>
        {
            _time.Advance(Hour);
            return !jobs.FindFailures().Any();
        });
    }

    [Fact]
    public async Task A_node_that_stops_first_ends_the_jobs_without_reporting_a_recovery()
    {
        using var log = new LoggedWarnings { Level = LogLevel.Information };
        await using var cluster = new Cluster(onDisk: false) { Logs = log };
        var node = await cluster.StartAsync("a", options => options);
        using var jobs = CreateJobs(node);
        var lastSteps = 0;
        var job = Failing with { Finish = () => Task.FromResult(++lastSteps) };
        var ended = jobs.Start(job, CancellationToken.None);
        await UntilAsync(() => log.With("[test-failed]").Length > 0);

        await node.DisposeAsync();
        await ended;
        await jobs.Start(job, CancellationToken.None);

        Assert.Equal(2, lastSteps);
        Assert.Empty(jobs.FindFailures());
        Assert.Single(log.With("[test-failed]"));
    }

    private static Task UntilAsync(Func<bool> condition) => Cluster.UntilAsync(
        () => Task.FromResult(condition()), () => "The job's problem has not changed.");

    private PackageJobs CreateJobs(GossipNode node) => new(node)
    {
        Time = _time,
        DescribeFailure = (_, error) => new("test-failed", error.Message, "Repair it."),
    };
}
