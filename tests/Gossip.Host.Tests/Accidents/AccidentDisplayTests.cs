using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Hosting;
using Gossip.Host.Tests.Dashboard;
using Gossip.Host.Tests.Problems;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using static Gossip.Host.Tests.Dashboard.PageSteps;
using static Microsoft.Playwright.Assertions;

namespace Gossip.Host.Tests.Accidents;

/// <summary>
/// An operator deals with withdrawn messages and a doubted clock, on the dashboard or by command.
/// </summary>
[Slow]
[Row("G34")]
public sealed class AccidentDisplayTests(Browser browser) : IClassFixture<Browser>
{
    [BrowserFact]
    public async Task Unsent_messages_are_shown_exported_and_published_again()
    {
        await using var cluster = new Cluster();
        var (app, hub) = await StartSiteAsync(cluster);
        await using var disposal = app;
        var page = await browser.OpenAsync(app.Api);
        await cluster.StopAsync(hub);
        await app.Node.PublishAsync(FleetTopics.OwnSite, "<b>sale</b>");
        await Expect(page.Locator("body")).ToContainTextAsync("The hub lacks 1 message");
        Assert.Matches(@"gossip_site_unsent_messages\S* 1\n", await app.GetAsync("/metrics"));
        hub = await RemoveAndAddAsync(cluster, hub, app.Node);
        await app.ExpectShownAsync(page, "has withdrawn messages");

        var download = await page.RunAndWaitForDownloadAsync(() => ClickAsync(page, "Export"));
        await ClickAsync(page, "Publish again");

        Assert.Contains("sale", Assert.Single(await File.ReadAllLinesAsync(
            await download.PathAsync())));
        Assert.Equal(["<b>sale</b>"], await hub.ReadTextsAsync(FleetTopics.AllSites, 1));
        await app.ExpectClearedAsync(page, "has withdrawn messages");
    }

    [BrowserFact]
    public async Task Withdrawn_messages_are_discarded_after_a_question()
    {
        await using var cluster = new Cluster();
        var (app, hub) = await StartSiteAsync(cluster);
        await using var disposal = app;
        var page = await browser.OpenAsync(app.Api);
        await cluster.StopAsync(hub);
        await app.Node.PublishAsync(FleetTopics.OwnSite, "sale");
        await RemoveAndAddAsync(cluster, hub, app.Node);
        await app.ExpectShownAsync(page, "has withdrawn messages");

        await ClickAsync(page, "Discard…");
        Assert.Single(await app.Node.Withdrawn.ListAsync());
        await ClickAsync(page, "Discard");

        await app.ExpectClearedAsync(page, "has withdrawn messages");
    }

    [Fact]
    public async Task The_command_in_the_remedy_publishes_the_messages_of_all_topics_again()
    {
        await using var cluster = new Cluster();
        var (app, hub) = await StartSiteAsync(cluster);
        await using var disposal = app;
        await hub.Fleet.OpenValuesAsync<string>("readings");
        var readings = await app.Node.OpenLatestAsync<string>(FleetTopics.OwnValues("readings"));
        await cluster.StopAsync(hub);
        await readings.PutAsync("t1", "4");
        await app.Node.PublishAsync(FleetTopics.OwnSite, "sale");
        await RemoveAndAddAsync(cluster, hub, app.Node);
        await Cluster.UntilAsync(
            async () => (await app.Node.Withdrawn.ListAsync()).Count == 2
                && (await app.Node.TopicsAsync()).Count(t => t.Policy?.MayWrite == true) == 2
                && app.Node.Status().Problems.Any(IsWithdrawal),
            () => "both topics have a withdrawn message");
        string[] command = ["withdrawn", "republish", "--author", $"{app.Node.Did}"];
        Assert.Contains(
            $"gossip {string.Join(' ', command)}",
            app.Node.Status().Problems.First(IsWithdrawal).Remedy);

        var run = await InProcess.RunAsync([.. command, "--api", app.Api]);

        Assert.Matches(@"^(1 message published again in \S+\n){2}$", run.Output + run.Error);
        Assert.Empty(await app.Node.Withdrawn.ListAsync());

        static bool IsWithdrawal(NodeProblem problem) =>
            problem.Code == NodeProblemCodes.MessagesWithdrawn;
    }

    [Fact]
    public async Task An_export_is_imported_after_a_discard_and_is_read_once()
    {
        await using var cluster = new Cluster();
        var (app, hub) = await StartSiteAsync(cluster);
        await using var disposal = app;
        await cluster.StopAsync(hub);
        await app.Node.PublishAsync(FleetTopics.OwnSite, "Köln");
        await app.Node.PublishAsync(FleetTopics.OwnSite, "Oslo");
        hub = await RemoveAndAddAsync(cluster, hub, app.Node);
        await Cluster.UntilAsync(
            async () => await app.Node.Withdrawn.ListAsync() is [{ Messages: 2 }]
                && (await app.Node.TopicsAsync()).Any(t => t.Policy?.MayWrite == true),
            () => "The messages are not withdrawn.");
        var file = cluster.DirectoryOf("export.ndjson");
        await File.WriteAllTextAsync(file, await RunAsync("export"));
        await RunAsync("discard");

        Assert.Equal("2 messages imported\n", await RunAsync("import", file));
        Assert.Equal("2 messages imported\n", await RunAsync("import", file));

        await app.Node.PublishAsync(FleetTopics.OwnSite, "end");
        Assert.Equal(["Köln", "Oslo", "end"], await hub.ReadTextsAsync(FleetTopics.AllSites, 3));

        async Task<string> RunAsync(string action, params string[] rest)
        {
            var run = await InProcess.RunAsync(
                ["withdrawn", action, FleetTopics.OwnSite, .. rest, "--api", app.Api]);
            return run.Output + run.Error;
        }
    }

    [BrowserFact]
    public async Task A_clock_that_has_jumped_is_confirmed()
    {
        var clock = new ShiftedClock();
        await using var app = await ServedApplication.StartAsync(services =>
        {
            clock.AddTo(services);
            services.AddGossip(ServedApplication.Options);
        });
        var page = await browser.OpenAsync(app.Api);
        Assert.False(app.Node.Clock.IsInDoubt);
        clock.Shift = TimeSpan.FromHours(2);
        await app.ExpectShownAsync(page, "clock has jumped");

        await ClickAsync(page, "This clock is right");

        await app.ExpectClearedAsync(page, "clock has jumped");
        var again = await InProcess.RunAsync(["clock", "confirm", "--api", app.Api]);
        Assert.Equal("the node did not doubt its clock\n", again.Output);
    }

    private static async Task<(ServedApplication Site, GossipNode Hub)> StartSiteAsync(
        Cluster cluster)
    {
        var hub = await cluster.StartHubAsync(
            "hub", options => options with { Listen = Ports.FindAddress() });
        var site = await ServedApplication.StartAsync(
            services => services.AddGossip(FleetNodes.SiteOptions(hub)));
        await hub.Fleet.AddAsync("oslo", [$"{site.Node.Did}"]);
        await site.Node.WaitForCatchUpAsync(FleetTopics.OwnSite);
        return (site, hub);
    }

    /// <summary>The hub runs at another address until it has done both.</summary>
    private static async Task<GossipNode> RemoveAndAddAsync(
        Cluster cluster, GossipNode stopped, GossipNode site)
    {
        var hub = await cluster.StartHubAsync();
        await hub.Fleet.RemoveAsync("oslo");
        await hub.Fleet.AddAsync("oslo", [$"{site.Did}"]);
        await cluster.StopAsync(hub);
        return await cluster.StartHubAsync(
            "hub", options => options with { Listen = stopped.Options.Listen });
    }
}
