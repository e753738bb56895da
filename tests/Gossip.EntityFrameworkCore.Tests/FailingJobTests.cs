using System.Diagnostics.Metrics;
using Gossip.Actors;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>The jobs of the outbox and the inbox follow the node's rule for failures.</summary>
[Slow]
[Row("G33")]
public sealed class FailingJobTests
{
    private static readonly string[] Documented = JobFaults.ListDocumented("EF Core");

    public static TheoryData<string> Jobs => [.. Documented];

    [Theory]
    [MemberData(nameof(Jobs))]
    public async Task A_failing_job_is_logged_once_shown_and_cleared(string job)
    {
        var faults = new JobFaults(job);
        var code = job == "inbox-cleanup" ? "inbox-cleanup-failed" : "outbox-failed";
        var options = DatabaseTests.FastPolling with
        {
            InboxRetention = Timeout.InfiniteTimeSpan,
            StuckAfter = TimeSpan.FromHours(1),
        };
        await using var shop = await Shop.CreateAsync(null);
        var app = await shop.Add(options, parts: faults.AddTo(new())).StartAsync();
        await app.SaveAsync("text");

        await faults.WaitForRetriesAsync();

        var problem = Assert.Single(app.Node.Status().Problems);
        Assert.Equal((code, "ShopContext"), (problem.Code, problem.Subject));
        var actor = Assert.Single(app.Node.ActorTree(), each => each.Fault == problem.Message);
        Assert.Contains($"/jobs/{job}:", actor.Path);
        Assert.Single(app.Log.With("box of ShopContext"));
        await DatabaseTests.WaitForHealthAsync(app, $"^Degraded.*{JobFaults.ReasonOf(job)}");
        await UntilMetricAsync(app.Node, 1);

        faults.RepairAll();

        await DatabaseTests.WaitForHealthAsync(app, "^Healthy");
        await UntilMetricAsync(app.Node, 0);
        await DatabaseTests.AssertPublishedAsync(app, "text");
        Assert.Empty(app.Node.Status().Problems);
        Assert.Empty(faults.PackageJobs.Except(Documented));
    }

    [Fact]
    public async Task An_inbox_that_cannot_delete_its_records_is_a_problem()
    {
        var clock = new ShiftedClock();
        await using var shop = await Shop.CreateAsync(null);
        await using var db = shop.Open();
        await db.Database.ExecuteSqlRawAsync("DROP TABLE \"GossipInbox\"");
        var app = await shop.StartAsync(services: clock.AddTo);

        // The relay starts after the cleaner has begun to wait for a settled clock.
        await app.SaveAsync("text");
        await shop.WaitForRowsAsync(0);
        clock.Skip(TimeSpan.FromMinutes(1));

        await DatabaseTests.WaitForHealthAsync(app, "^Degraded.*cannot delete.*GossipInbox");
        Assert.Single(app.Log.With("could not delete its old records"));
    }

    private static Task UntilMetricAsync(GossipNode node, long expected) => Cluster.UntilAsync(
        () => Task.FromResult(CountProblems(node) == expected),
        () => $"The metric counts {CountProblems(node)} problems.");

    private static long CountProblems(GossipNode node)
    {
        var count = 0L;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Scope == node && instrument.Name == "gossip.problems")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => count += value);
        listener.Start();
        listener.RecordObservableInstruments();
        return count;
    }
}
