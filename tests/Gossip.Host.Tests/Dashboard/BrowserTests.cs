using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Server;
using Gossip.Host.Tests.Api;
using Gossip.Host.Tests.Embedded;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Gossip.Host.Tests.Dashboard;

/// <summary>The dashboard as people use it: in a real browser, before real nodes.</summary>
public sealed class BrowserTests(Browser browser) : IClassFixture<Browser>, IDisposable
{
    private readonly string _folder =
        Directory.CreateTempSubdirectory("gossip-browser-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [BrowserFact]
    [Row("G8")]
    public async Task A_page_shows_what_happens_and_does_what_its_buttons_say()
    {
        await using var cities = await Cities.StartAsync();
        var page = await browser.OpenAsync(cities.Address);
        var problems = Watch(page, cities.Address);
        await SaysAsync(page, "All 5 nodes are in sync.");

        await cities.PublishAsync("bergen", "notes", "<b>hello</b>");
        await Expect(page.Locator("#entries ol")).ToContainTextAsync("<b>hello</b>");

        await page.Locator(".rows button", new() { HasText = "notes" }).ClickAsync();
        var bergen = page.Locator(".multiples > div", new() { HasText = "bergen" });
        await Cluster.UntilAsync(
            async () =>
            {
                // One that is pulled, on a busy machine, tells nothing of who is first.
                await cities.PublishAsync("bergen", "notes", "again");
                return (await bergen.TextContentAsync())!.Contains("first to deliver 1 log");
            },
            () => "bergen is not first");
        await Expect(page.Locator(".links .first")).ToHaveCountAsync(1);
        await page.Locator(".rows button", new() { HasText = "notes" }).ClickAsync();

        cities.Network.Cut("oslo", "lima");
        await SaysAsync(page, "lima is unreachable.");
        cities.Network.Heal("oslo", "lima");
        await SaysAsync(page, "All 5 nodes are in sync.");

        await page.Locator("#network [aria-label^=turin]").PressAsync("Enter");
        await ClickAsync(page, "Sync now");
        await Expect(page.Locator("#said")).ToHaveTextAsync("The nodes are in sync.");
        await ClickAsync(page, "Block…");
        await page.GetByLabel("Reason").FillAsync("too loud");
        await page.Locator("#block").GetByText("Block", new() { Exact = true }).ClickAsync();
        var turin = page.Locator("#nodes tr", new() { HasText = "turin" });
        await Expect(turin).ToContainTextAsync("blocked");
        await Expect(turin).ToContainTextAsync("too loud");
        await ClickAsync(page, "Unblock");
        await Expect(turin).ToContainTextAsync("none");

        await cities.PublishAsync("oslo", "orders", "poison");
        await SaysAsync(page, "Topic actor taster is parked.");
        await ClickAsync(page, "Skip the entry");
        await SaysAsync(page, "All 5 nodes are in sync.");

        await cities.PictureAsync(page);
        await page.SetViewportSizeAsync(360, 800);
        Assert.Equal(360, await page.EvaluateAsync<int>("document.documentElement.scrollWidth"));
        Assert.Empty(problems);
    }

    [BrowserFact]
    [Row("G8")]
    public async Task A_page_says_that_its_node_is_gone_and_goes_on_when_it_is_back()
    {
        string[] node = ["seed", "--json", "--data", _folder, "--topic", "news",
            "--listen", "127.0.0.1:0", "--api"];
        IPage page;
        string api;
        using (var first = await GossipProcess.StartReadyAsync([.. node, "127.0.0.1:0"]))
        {
            api = first.Api;
            page = await browser.OpenAsync(api);
            await SaysAsync(page, "This node has no connected peers.");
            await page.GetByPlaceholder("Type a message").FillAsync("before");
            await ClickAsync(page, "Publish");
            await Expect(page.Locator("#entries ol")).ToContainTextAsync("before");
            await first.KillAsync();
        }

        await SaysAsync(page, "This node is unreachable.");
        await Expect(page.Locator("#entries ol")).ToContainTextAsync("before");
        using var second = await GossipProcess.StartReadyAsync([.. node, new Uri(api).Authority]);
        await SaysAsync(page, "This node has no connected peers.");
        await page.GetByPlaceholder("Type a message").FillAsync("after");
        await ClickAsync(page, "Publish");
        await Expect(page.Locator("#entries ol")).ToContainTextAsync("after");
    }

    [BrowserFact]
    [Row("G8")]
    public async Task A_page_shows_what_its_token_permits_for_as_long_as_it_does()
    {
        var (path, tokens) = ApiRig.Tokens(_folder);
        await using var rig = await ApiRig.StartAsync(new() { Tokens = path });
        var page = await browser.OpenAsync(rig.Server.Address);
        await SaysAsync(page, "This node requires a token.");
        await Expect(page.Locator("#topics .rows")).ToBeEmptyAsync();
        await GiveAsync("gossip_wrong");
        await SaysAsync(page, "This token is not valid for this node.");
        await GiveAsync(tokens["publish"]);
        await SaysAsync(page, "This token cannot view the dashboard.");

        await GiveAsync(tokens["read"]);
        await SaysAsync(page, "This node has no connected peers.");
        await Expect(page.Locator("#topics .rows")).ToContainTextAsync("news");
        await page.Locator("#network .me").PressAsync("Enter");
        await Expect(page.Locator(".chosen")).ToBeVisibleAsync();
        await Expect(page.Locator("button.command")).ToHaveCountAsync(0);
        await Expect(page.Locator("#entries form")).ToBeHiddenAsync();

        new TokenFile(path).Remove("read");
        await SaysAsync(page, "This token is not valid for this node.");
        await GiveAsync(tokens["read,publish,admin"]);
        await Expect(page.Locator(".chosen button.command")).ToHaveTextAsync("Sync now");
        await Expect(page.Locator("#entries form")).ToBeVisibleAsync();

        await Expect(page.Locator("#consumers table")).ToBeHiddenAsync();
        await rig.Node.PublishAsync("news", "waiting");
        await using var worker = await rig.Node.Groups.JoinAsync(
            "news", "billing", new() { WorkerName = "<b>one</b>" });
        await Expect(page.Locator("#consumers tbody tr > *"))
            .ToHaveTextAsync(["billing", "group", "news", "1 worker: <b>one</b>", "1"]);
        await Expect(page.Locator("#consumers table")).ToBeVisibleAsync();
        await Expect(page.Locator(".message code")).ToHaveTextAsync("waiting");

        var limited = AccessToken.Draw();
        new TokenFile(path).Add(
            new("team", Scope.View, AccessToken.HashOf(limited)) { Topics = ["bills"] });
        await rig.Node.PublishAsync("bills", "unpaid");
        new TokenFile(path).Remove("read-publish-admin");
        await SaysAsync(page, "This token is not valid for this node.");
        await GiveAsync(limited);
        await SaysAsync(page, "This token shows 1 topic.");
        await Expect(page.Locator(".message code")).ToHaveTextAsync("unpaid");
        await Expect(page.Locator("#consumers table")).ToBeHiddenAsync();
        await Expect(page.Locator("#network")).ToBeHiddenAsync();

        async Task GiveAsync(string token)
        {
            await page.GetByLabel("Token").FillAsync(token);
            await ClickAsync(page, "Sign in");
        }
    }

    [BrowserFact]
    [Row("G8")]
    public async Task The_page_works_below_the_prefix_of_an_application_with_its_cookie()
    {
        await using var app = await Application.StartAsync(
            services =>
            {
                services.AddGossip(Application.Options);
                Application.AddSignIn(services);
            },
            web =>
            {
                Application.MapSignIn(web);
                web.MapGossip("/ops/gossip").RequireAuthorization(Application.Operators);
            });

        // Not as a page, for which the browser would also request a missing /favicon.ico.
        var page = await browser.OpenAsync("about:blank");
        await page.Context.APIRequest.GetAsync($"{app.Address}/sign-in?role=operator");
        var problems = Watch(page, $"{app.Address}/ops/gossip");
        foreach (var path in new[] { "/ops/gossip", "/ops/gossip/" })
        {
            await page.GotoAsync(app.Address + path);
            await SaysAsync(page, "This node has no connected peers.");
            await page.GetByPlaceholder("Type a message").FillAsync($"from {path}.");
            await ClickAsync(page, "Publish");
            await Expect(page.Locator("#entries ol")).ToContainTextAsync($"from {path}.");
        }

        await page.Locator(".message").First.ClickAsync();
        await Expect(page.Locator("#message pre")).ToContainTextAsync("from /ops/gossip");
        Assert.Empty(problems);

        // The page's requests go without the cookie, as they do when it has expired.
        await page.AddInitScriptAsync(
            "const send = fetch; "
            + "fetch = (url, options) => send(url, { ...options, credentials: 'omit' });");
        await page.ReloadAsync();
        await SaysAsync(page, "You are signed out.");
        await Expect(page.GetByLabel("Token")).ToBeHiddenAsync();
    }

    private static Task SaysAsync(IPage page, string sentence) =>
        Expect(page.Locator("h1")).ToHaveTextAsync(sentence);

    private static Task ClickAsync(IPage page, string button) =>
        page.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync();

    /// <summary>Collects errors, violations of the policy, and requests to elsewhere.</summary>
    private static List<string> Watch(IPage page, string address)
    {
        var problems = new List<string>();
        page.Console += (_, line) => problems.Add($"{line.Location}: {line.Text}");
        page.PageError += (_, error) => problems.Add(error);
        page.Request += (_, request) =>
        {
            if (!request.Url.StartsWith(address, StringComparison.Ordinal))
            {
                problems.Add(request.Url);
            }
        };
        return problems;
    }
}
