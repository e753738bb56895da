using System.Text.Json.Nodes;
using Gossip.Host.Tests.Commands;
using Gossip.Tests;
using Gossip.Tests.Storage;
using static Gossip.Host.Tests.Dashboard.PageSteps;
using static Microsoft.Playwright.Assertions;

namespace Gossip.Host.Tests.Dashboard;

/// <summary>The page of <c>gossip dashboard</c>, which shows a database instead of a node.
/// </summary>
[Slow]
[Row("G58")]
public sealed class DatabasePageTests(Browser browser, PostgresServer server)
    : IClassFixture<Browser>, IClassFixture<PostgresServer>
{
    [DatabaseBrowserFact]
    public async Task A_dead_letter_is_found_and_retried_without_claims_about_nodes()
    {
        await using var shop = new ViewedService(await server.CreateDatabaseAsync());
        await shop.StartWorkerAsync();
        await shop.PublishAsync("good-1", "bad-1");
        using var command = GossipProcess.Start("dashboard", "--database", shop.Database, "--json");
        var url = (string)JsonNode.Parse((await command.ReadLineAsync())!)!["dashboard"]!;
        var page = await browser.OpenAsync("about:blank");
        var problems = Watch(page, url[..^"dashboard/".Length]);
        await page.GotoAsync(url);
        await SaysAsync(page, "Consumer group billing has 1 dead letter.");
        await Expect(page.Locator("#instances td").First).ToHaveTextAsync("shop");
        await Expect(page.Locator("#consumers .state")).ToContainTextAsync("workers unknown");
        await page.Locator(".topic").First.ClickAsync();

        await FindAsync(page, "bad-1");
        await Expect(page.Locator("#story li li")).ToContainTextAsync("no address for bad-1");
        await FitsAsync(page, "database");
        await FollowAsync(page.Locator("#story"), "dead letter");
        shop.Broken.Clear();
        await ClickAsync(page, "Retry");

        await shop.WaitForHandledAsync(2);
        await SaysAsync(page, "1 instance is running.");
        Assert.DoesNotMatch("peer|in sync|uptime", await page.Locator("body").InnerTextAsync());
        Assert.Empty(problems);
    }

    /// <summary>A test that needs both a browser and PostgreSQL.</summary>
    [AttributeUsage(AttributeTargets.Method)]
    private sealed class DatabaseBrowserFactAttribute : FactAttribute
    {
        public DatabaseBrowserFactAttribute() =>
            Skip = new BrowserFactAttribute().Skip ?? new PostgresFactAttribute().Skip;
    }
}
