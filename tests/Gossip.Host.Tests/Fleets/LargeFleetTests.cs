using Gossip.Actors;
using Gossip.Host.Tests.Dashboard;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using static Gossip.Host.Tests.Dashboard.PageSteps;
using static Gossip.Tests.Nodes.FleetNodes;
using static Microsoft.Playwright.Assertions;

namespace Gossip.Host.Tests.Fleets;

/// <summary>The command and the dashboard with many sites.</summary>
[Slow]
[Row("G29")]
public sealed class LargeFleetTests(Browser browser) : IClassFixture<Browser>, IAsyncLifetime
{
    private readonly Cluster _cluster = new(onDisk: false);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Fifty_running_sites_need_one_command()
    {
        await using var hub = await ServedHub.StartAsync(_cluster);
        var sites = new List<GossipNode>();
        while (sites.Count < 50)
        {
            sites.Add(await _cluster.StartSiteAsync($"shop-{sites.Count}", hub.Node));
        }

        await AddAsync(hub, [.. sites.Select(site => $"{site.Did}")]);

        await AssertExchangeAsync(hub.Node, sites);
    }

    /// <summary>The policy of the common topic is then too large for one offer.</summary>
    [Fact]
    public async Task The_last_of_a_thousand_sites_with_two_nodes_gets_both_topics()
    {
        await using var hub = await ServedHub.StartAsync(_cluster);
        await AddAsync(hub, [.. Enumerable.Range(0, 999).Select(_ => $"{NewDid()} {NewDid()}")]);

        var last = await _cluster.EnrolAsync("last", hub.Node);

        await AssertExchangeAsync(hub.Node, [last]);
    }

    [BrowserFact]
    public async Task The_dashboard_shows_500_sites_and_warns_only_of_an_overdue_one()
    {
        await using var onDisk = new Cluster();
        await using var hub = await ServedHub.StartAsync(onDisk);
        await AddAsync(hub, [.. Enumerable.Range(0, 498).Select(_ => NewDid())]);
        var oslo = await _cluster.EnrolAsync("oslo", hub.Node);
        await _cluster.KillAsync(await _cluster.EnrolAsync("bergen", hub.Node));
        await hub.Node.Groups.JoinAsync(FleetTopics.Site("oslo"), "ledger");
        await oslo.PublishManyAsync(FleetTopics.OwnSite, Enumerable.Repeat("sale", 42));
        var page = await browser.OpenAsync(hub.Api.Address);
        var problems = Watch(page, hub.Api.Address);
        var rows = page.Locator("#sites tbody tr");

        await SaysAsync(page, "1 of 500 sites is connected.");
        await Expect(rows).ToHaveCountAsync(12);
        await Expect(rows.First.Locator(".backlog")).ToHaveTextAsync("42");
        await Expect(rows.Nth(1)).ToContainTextAsync("bergenoffline");
        await Expect(page.Locator("#nodes tbody tr")).ToHaveCountAsync(0);
        await ClickAsync(page, "Show all 500");
        await Expect(rows).ToHaveCountAsync(500);
        await page.GetByLabel("Find a site").FillAsync("shop-317");
        await Expect(rows.Locator("th")).ToHaveTextAsync(["shop-317"]);
        Assert.Empty(problems);

        await hub.Node.Fleet.RemoveAsync("oslo");
        await onDisk.StopAsync(hub.Node);
        await using var strict = await ServedHub.StartAsync(
            onDisk, new() { OfflineWarning = TimeSpan.FromMilliseconds(1) });
        await page.GotoAsync(strict.Api.Address);

        await SaysAsync(page, "1 site has been offline for too long.");
        await Expect(page.Locator("#detail")).ToContainTextAsync("bergen");
        await Expect(rows.First.Locator(".seen")).ToContainTextAsync(" ago");
    }

    [BrowserFact]
    public async Task A_handler_that_fails_for_every_site_does_not_fill_the_dashboard()
    {
        await using var hub = await ServedHub.StartAsync(_cluster);
        await AddAsync(hub, [.. Enumerable.Range(0, 12).Select(_ => NewDid())]);
        await hub.Node.Groups.JoinAsync<string>(
            FleetTopics.AllSites, "ledger", (_, _) => throw new IOException("The disk is full."),
            new() { MaxAttempts = 1 });
        foreach (var site in await hub.Node.Fleet.ListAsync())
        {
            await hub.Node.PublishAsync(site.Topic, "sale");
        }

        var findings = (await browser.OpenAsync(hub.Api.Address)).Locator("#findings li");

        await Expect(findings.Last).ToContainTextAsync("7 more groups need attention.");
        await Expect(findings).ToHaveCountAsync(5);
    }

    private static async Task AssertExchangeAsync(GossipNode hub, List<GossipNode> sites)
    {
        await hub.PublishAsync(FleetTopics.Common, "prices");
        foreach (var site in sites)
        {
            Assert.Equal(["prices"], await site.ReadTextsAsync(FleetTopics.Common, 1));
            await site.WaitForCatchUpAsync(FleetTopics.OwnSite);
            await site.PublishAsync(FleetTopics.OwnSite, $"{site.Did}");
        }

        Assert.Equal(
            sites.Select(site => $"{site.Did}").ToHashSet(),
            [.. await hub.ReadTextsAsync(FleetTopics.AllSites, sites.Count)]);
    }

    private async Task AddAsync(ServedHub hub, string[] nodesOfSites)
    {
        var path = _cluster.DirectoryOf("sites.txt");
        await File.WriteAllLinesAsync(path, nodesOfSites.Select((dids, i) => $"shop-{i} {dids}"));
        var (_, output, error) = await hub.RunAsync($"fleet add --file {path}");
        Assert.StartsWith($"{nodesOfSites.Length} sites added", output + error);
    }
}
