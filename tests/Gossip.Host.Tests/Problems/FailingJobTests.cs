using System.Text.Json;
using Gossip.Actors.Api.Contracts;
using Gossip.Host.Tests.Dashboard;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Problems;

[Slow]
[Row("G33")]
public sealed class FailingJobTests(Browser browser) : IClassFixture<Browser>
{
    [BrowserFact]
    public async Task An_exception_in_any_job_is_logged_once_shown_everywhere_and_cleared()
    {
        await using var rig = await NodeWithEveryJob.StartAsync();
        var app = rig.App;
        var page = await browser.OpenAsync(app.Api);
        using var status = JsonDocument.Parse(await app.RunStatusAsync("--json"));
        var listed = status.RootElement.GetProperty("problems").EnumerateArray()
            .Where(problem => problem.GetProperty("code").GetString() == NodeProblemCodes.JobFailed)
            .Select(problem => problem.GetProperty("subject").GetString()!.Split('/')[0]);
        Assert.Equal(
            NodeWithEveryJob.DocumentedJobs, listed.Distinct().Order(StringComparer.Ordinal));

        var repaired = new List<string>();
        while (rig.FailingJobs().Take(ServedApplication.ShownAtOnce).Distinct().ToArray()
            is [_, ..] jobs)
        {
            foreach (var job in jobs)
            {
                await app.ExpectShownAsync(page, JobFaults.ReasonOf(job));
            }

            Array.ForEach(jobs, rig.Faults.Repair);
            foreach (var job in jobs)
            {
                await Cluster.UntilAsync(
                    () => Task.FromResult(!rig.FailingJobs().Contains(job)), () => $"{job} fails");
                await app.ExpectClearedAsync(page, JobFaults.ReasonOf(job));
            }

            repaired.AddRange(jobs);
        }

        await rig.Handled.WaitAsync(GossipProcess.Deadline);
        Assert.Equal(NodeWithEveryJob.DocumentedJobs, repaired.Order(StringComparer.Ordinal));
        Assert.All(repaired, job =>
        {
            // ASP.NET Core logs the result of each health check.
            var starts = app.Log.With(JobFaults.ReasonOf(job))
                .Where(line => !line.StartsWith("Health check", StringComparison.Ordinal))
                .ToArray();
            var ends = app.Log.With($"The problem of '{job}'").Length
                + app.Log.With($"The problem of '{job}/").Length;
            Assert.NotEmpty(starts);
            Assert.Equal(starts.Distinct(), starts);
            Assert.Equal(starts.Length, ends);
        });
    }
}
