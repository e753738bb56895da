using System.Text.Json;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Host.Tests.Dashboard;
using Gossip.Tests;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static Gossip.Host.Tests.Dashboard.PageSteps;
using static Microsoft.Playwright.Assertions;

namespace Gossip.Host.Tests.Problems;

/// <summary>A code that no display has heard of is shown by all of them.</summary>
[Slow]
[Row("G33")]
public sealed class AddedProblemTests(Browser browser) : IClassFixture<Browser>
{
    [BrowserFact]
    public async Task A_problem_of_another_package_is_shown_as_text_until_its_source_is_removed()
    {
        await using var app = await ServedApplication.StartAsync(
            services => services.AddGossip(ServedApplication.Options));
        var page = await browser.OpenAsync(app.Api);
        var problem = new NodeProblem(
            "printer-\"empty\"", "The <b>printer</b> is empty.\nready    no", "Add paper.")
        {
            Topic = "news",
            Subject = "till-1",
        };

        var source = app.Node.AddProblemSource(() => [problem]);

        await app.ExpectShownAsync(page, "Add paper.");
        await SaysAsync(page, "The <b>printer</b> is empty.");
        await Expect(page.Locator("#verdict b")).ToHaveCountAsync(0);
        Assert.DoesNotContain("\nready    no", await app.RunStatusAsync());
        Assert.Contains(
            "\ngossip_problems{code=\"printer-\\\"empty\\\"\",topic=\"news\"} 1\n",
            await app.GetAsync("/metrics"));
        using var status = JsonDocument.Parse(await app.RunStatusAsync("--json"));
        var listed = Assert.Single(status.RootElement.GetProperty("problems").EnumerateArray());
        Assert.Equal(
            (problem.Code, "news", "till-1", "Add paper."),
            (Text("code"), Text("topic"), Text("subject"), Text("remedy")));
        Assert.Equal(
            app.Node.Status().Problems[0].Since.ToUnixTimeMilliseconds(),
            listed.GetProperty("since").GetInt64());

        source.Dispose();

        await app.ExpectClearedAsync(page, "Add paper.");
        Assert.Equal(HealthStatus.Healthy, (await app.CheckAsync("gossip")).Status);
        Assert.Contains("\ngossip_problems 0\n", await app.GetAsync("/metrics"));

        string? Text(string name) => listed.GetProperty(name).GetString();
    }

    [BrowserFact]
    public async Task Many_problems_of_one_code_hide_no_other_code()
    {
        await using var app = await ServedApplication.StartAsync(services => services.AddGossip(
            ServedApplication.Options with { Sizes = new() { MetricSeriesMax = 2 } }));
        var page = await browser.OpenAsync(app.Api);
        var many = Enumerable.Range(0, 40).Select(number =>
            new NodeProblem("a-many", $"Till {number} is off.", "Turn it on.")
            {
                Topic = $"till/{number}",
            });

        app.Node.AddProblemSource(() => [.. many, new("z-rare", "The door is open.", "Shut it.")]);

        await app.ExpectShownAsync(page, "The door is open.");
        await Expect(page.Locator("#verdict"))
            .ToContainTextAsync("35 more problems have the code a-many.");
        Assert.Contains("In total, 40 problems", await app.RunStatusAsync());
        Assert.Contains("gossip_problems{code=\"z-rare\"} 1", await app.GetAsync("/metrics"));
    }
}
