using Gossip.Actors.Api.Packages;
using Gossip.Actors.Hosting;
using Gossip.AspNetCore;
using Gossip.FusionCache;
using Gossip.Host.Tests.Dashboard;
using Gossip.Mqtt;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.DependencyInjection;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.Host.Tests.Problems;

/// <summary>The tests of EF Core have a similar class for the jobs of the outbox.</summary>
[Slow]
[Row("G33")]
public sealed class FailingPackageJobTests(Browser browser) : IClassFixture<Browser>
{
    [BrowserFact]
    public Task A_failing_job_of_SignalR_is_logged_once_shown_everywhere_and_cleared() =>
        CheckEachJobAsync(
            "SignalR", SignalRProblemCodes.Failed, all => all.AddSignalR().AddGossipBackplane());

    [BrowserFact]
    public Task A_failing_job_of_a_cache_is_logged_once_shown_everywhere_and_cleared() =>
        CheckEachJobAsync(
            "FusionCache", "cache-backplane-failed",
            all => all.AddFusionCache().WithGossipBackplane());

    [BrowserFact]
    public async Task A_failing_job_of_MQTT_is_logged_once_shown_everywhere_and_cleared()
    {
        var faults = new JobFaults("mqtt-");
        var mqtt = new MqttOptions { Listen = [new("mqtt://127.0.0.1:0")] };
        await using var app = await StartAsync(faults, all => all.AddGossipMqtt(mqtt));

        await CheckFailuresAsync(app, faults, "mqtt-failed", "gossip-mqtt");
    }

    [Fact]
    public async Task A_bug_report_hides_a_topic_that_only_a_job_names()
    {
        await using var app = await ServedApplication.StartAsync(
            services => services.AddGossip(ServedApplication.Options));
        using var jobs = new PackageJobs(app.Node)
        {
            Time = TimeProvider.System,
            Owner = "Shop",
            DescribeFailure = (_, error) => new("test-failed", error.Message, ""),
        };
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var job = new PackageJob("relay", "publish", _ => Task.FromResult(started.TrySetResult()))
        {
            Topic = "secret/plans",
            Interval = TimeSpan.FromHours(1),
        };
        _ = jobs.Start(job, CancellationToken.None);
        await started.Task;
        var file = Path.GetTempFileName();

        await InProcess.RunAsync(["bugreport", "--api", app.Api, "--out", file]);

        var report = await File.ReadAllTextAsync(file);
        File.Delete(file);
        Assert.Matches(@"/jobs/relay:topic-\d+:Shop", report);
    }

    private static Task<ServedApplication> StartAsync(
        JobFaults faults, Action<IServiceCollection> addPackage) =>
        ServedApplication.StartAsync(services =>
        {
            addPackage(services);
            services.AddGossip(ServedApplication.Options).WithParts(_ => faults.AddTo(new()));
        });

    private static Task UntilMetricAsync(ServedApplication app, string code, int count)
    {
        string? line = null;
        return Cluster.UntilAsync(
            async () =>
            {
                line = (await app.GetAsync("/metrics")).Split('\n').SingleOrDefault(
                    each => each.Contains($"code=\"{code}\"", StringComparison.Ordinal));
                return (line?.Split(' ')[^1] ?? "0") == $"{count}";
            },
            () => $"The metric is not {count}: {line}");
    }

    /// <summary>The jobs of a backplane share one problem, so they fail one at a time.</summary>
    private async Task CheckEachJobAsync(
        string package, string code, Action<IServiceCollection> addPackage)
    {
        var documented = JobFaults.ListDocumented(package);
        Assert.NotEmpty(documented);
        foreach (var job in documented)
        {
            var faults = new JobFaults(job);
            await using var app = await StartAsync(faults, addPackage);

            // A cache starts its backplane when it is first resolved.
            _ = app.Services.GetService<IFusionCache>();
            await CheckFailuresAsync(app, faults, code, "gossip");
            Assert.Equal(documented, faults.PackageJobs);
        }
    }

    private async Task CheckFailuresAsync(
        ServedApplication app, JobFaults faults, string code, string check)
    {
        var page = await browser.OpenAsync(app.Api);
        var failing = await faults.WaitForRetriesAsync();
        await UntilMetricAsync(app, code, failing.Length);
        var (actors, status) =
            (await app.RunStatusAsync("--actors"), await app.GetAsync("/status"));
        Assert.All(failing, job => Assert.Contains(job, actors));
        Assert.All(failing, job => Assert.Contains(JobFaults.ReasonOf(job), status));

        var listed =
            from problem in app.Node.Status().Problems
            from job in failing
            where problem.Message.Contains(JobFaults.ReasonOf(job), StringComparison.Ordinal)
            select job;
        foreach (var jobs in listed.Chunk(ServedApplication.ShownAtOnce))
        {
            await Task.WhenAll(
                jobs.Select(job => app.ExpectShownAsync(page, JobFaults.ReasonOf(job), check)));
            Array.ForEach(jobs, faults.Repair);
            foreach (var job in jobs)
            {
                await app.ExpectClearedAsync(page, JobFaults.ReasonOf(job), check);
            }
        }

        await UntilMetricAsync(app, code, 0);
        Assert.Equal(failing.Length, app.Log.With($"has ended. [{code}]").Length);

        // ASP.NET Core logs the result of each health check.
        Assert.All(failing, job => Assert.Single(
            app.Log.With(JobFaults.ReasonOf(job)),
            line => !line.StartsWith("Health check", StringComparison.Ordinal)));
        await page.CloseAsync();
    }
}
