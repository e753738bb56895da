using System.Text;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;
using Gossip.AspNetCore.Contracts;
using Gossip.AspNetCore.Tests.Embedded;
using Gossip.Host.Server;
using Gossip.Host.Tests.Api;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Playwright;
using static Gossip.Host.Tests.Dashboard.PageSteps;
using static Microsoft.Playwright.Assertions;

namespace Gossip.Host.Tests.Dashboard;

/// <summary>The dashboard as people use it: in a real browser, before real nodes.</summary>
[Slow]
public sealed class BrowserTests(Browser browser) : IClassFixture<Browser>, IDisposable
{
    /// <summary>The cells of the consumers, without the age of their lag, which changes.</summary>
    private const string ConsumerCells =
        "#consumers tbody :is(tr > :not(.number), .number > span)";

    private readonly string _folder =
        Directory.CreateTempSubdirectory("gossip-browser-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [BrowserFact]
    [Row("G8")]
    public async Task A_reader_without_a_name_has_a_row_with_its_lag_while_it_runs()
    {
        var clock = new StallClock();
        await using var rig = await ApiRig.StartAsync(new(), nodeTime: clock);
        await rig.Node.PublishManyAsync("news", ["a", "b", "c"]);
        var page = await browser.OpenAsync(rig.Server.Address);
        await using (var unnamed = rig.Node.SubscribeAsync<string>("news").GetAsyncEnumerator())
        {
            await unnamed.MoveNextAsync();
            var fault = clock.SkipAndCheck(rig.Node);

            await Expect(page.Locator(ConsumerCells))
                .ToHaveTextAsync(["#1", "reader", "news", $"stuck{fault}", "3"]);
            await Expect(page.Locator("#consumers .number small")).ToContainTextAsync("oldest");
            await SaysAsync(page, "A consumer is stuck.");
        }

        await Expect(page.Locator("#consumers table")).ToBeHiddenAsync();
    }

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
        await Expect(page.Locator("#detail")).ToContainTextAsync("gossip peers remove lima:7700");
        cities.Network.Heal("oslo", "lima");
        await SaysAsync(page, "All 5 nodes are in sync.");

        await page.Locator("#network [aria-label^=turin]").PressAsync("Enter");
        await ClickAsync(page, "Sync now");
        await Expect(page.Locator("#said")).ToHaveTextAsync("The shared topics are in sync.");
        await ClickAsync(page, "Block…");
        await page.GetByLabel("Reason").FillAsync("too loud");
        await page.GetByLabel("Reason").PressAsync("Enter");
        var turin = page.Locator("#nodes tr", new() { HasText = "turin" });
        await Expect(turin).ToContainTextAsync("blocked");
        await Expect(turin).ToContainTextAsync("too loud");
        await ClickAsync(page, "Unblock");
        await Expect(turin).ToContainTextAsync("none");

        await cities.PublishAsync("oslo", "orders", "poison");
        await SaysAsync(page, "Topic actor taster is parked.");
        await ClickAsync(page, "Skip the entry…");
        await ClickAsync(page, "Skip");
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
        using (var first = await GossipProcess.StartReadyAsync([.. node, Ports.FindAddress()]))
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
        await ClickAsync(page, "Show");
        await Expect(page.Locator("#messages .status")).ToHaveTextAsync("The node is unreachable.");
        using var second = await GossipProcess.StartReadyAsync([.. node, new Uri(api).Authority]);
        await SaysAsync(page, "This node has no connected peers.");
        await Expect(page.Locator(".message code")).ToHaveTextAsync("before");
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
        await SignInAsync(page, "gossip_wrong");
        await SaysAsync(page, "This token is not valid for this node.");
        await SignInAsync(page, tokens["publish"]);
        await SaysAsync(page, "This token cannot view the dashboard.");

        await SignInAsync(page, tokens["read"]);
        await SaysAsync(page, "This node has no connected peers.");
        await Expect(page.Locator("#topics .rows")).ToContainTextAsync("news");
        await page.Locator("#network .me").PressAsync("Enter");
        await Expect(page.Locator(".chosen")).ToBeVisibleAsync();
        await Expect(page.Locator("button.command")).ToHaveCountAsync(0);
        await Expect(page.Locator("#entries form")).ToBeHiddenAsync();

        new TokenFile(path).Remove("read");
        await SaysAsync(page, "This token is not valid for this node.");
        await SignInAsync(page, tokens["read,publish,admin"]);
        await Expect(page.Locator(".chosen button.command")).ToHaveTextAsync("Sync now");
        await Expect(page.Locator("#entries form")).ToBeVisibleAsync();

        await Expect(page.Locator("#consumers table")).ToBeHiddenAsync();
        await rig.Node.PublishAsync("news", "waiting");
        await using var worker = await rig.Node.Groups.JoinAsync(
            "news", "billing", new() { WorkerName = "<b>one</b>" });
        await Expect(page.Locator(ConsumerCells))
            .ToHaveTextAsync(["billing", "group", "news", "1 worker: <b>one</b>", "1"]);
        await Expect(page.Locator("#consumers table")).ToBeVisibleAsync();
        await Expect(page.Locator(".message code")).ToHaveTextAsync("waiting");

        var limited = AccessToken.Draw();
        new TokenFile(path).Add(
            new("team", Scope.View, AccessToken.HashOf(limited)) { Topics = ["bills"] });
        await rig.Node.PublishAsync("bills", "unpaid");
        new TokenFile(path).Remove("read-publish-admin");
        await SaysAsync(page, "This token is not valid for this node.");
        await SignInAsync(page, limited);
        await SaysAsync(page, "This token shows 1 topic.");
        await Expect(page.Locator(".message code")).ToHaveTextAsync("unpaid");
        await Expect(page.Locator("#consumers table")).ToBeHiddenAsync();
        await Expect(page.Locator("#network")).ToBeHiddenAsync();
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

    [BrowserFact]
    [Row("G8")]
    public async Task A_page_browses_a_topic_and_shows_hostile_text_as_text()
    {
        const string evil = "<img src=x onerror=alert(1)>";
        var wide = new string('W', 150);
        var network = new MemoryNetwork();
        await using var cluster = new Cluster(network, onDisk: false)
        {
            // The page must name a node that is down long before it counts as a partition.
            Tune = (name, options) => options with
            {
                NodeName = $"{name}{evil}{wide[..30]}",
                Times = options.Times with { PartitionThreshold = TimeSpan.FromHours(1) },
            },
        };
        var peer = await cluster.StartAsync("b", null);
        var node = await cluster.StartAsync("a", null, peer);
        await using var api = await ApiServer.StartAsync(
            node, new(new(), "127.0.0.1:0"), NullLoggerFactory.Instance, TimeProvider.System,
            default);
        await node.PublishAsync(Cluster.Topic, [.. Enumerable.Range(0, 25).Select(i => new Payload(
            Encoding.UTF8.GetBytes($"order {i}"), [new("subject", $"orders.{i % 10}.placed")]))]);
        await node.PublishAsync(Cluster.Topic,
        [
            new("""{"id":12345678901234567890,"a":[],"b":["}\",:"]}"""u8.ToArray()),
            new(new byte[] { 0, 255, 65 }),
            new(Encoding.UTF8.GetBytes($"{evil}\u202e{wide}"),
                [new("subject", evil + wide), new(evil + wide, $"\u001b{evil}{wide}")]),
        ]);
        await node.AttachAsync(Cluster.Topic, "thrower", () => new Thrower(evil + wide), default);
        var subscription = await node.SubscribeAsync(Cluster.Topic, evil + wide[..30]);
        await subscription.AcknowledgeAsync(1, default);
        var page = await browser.OpenAsync("about:blank");
        var problems = Watch(page, api.Address);
        await page.GotoAsync(api.Address);

        var rows = page.Locator(".message code");
        await Expect(rows).ToHaveCountAsync(20);
        await Expect(page.Locator("#here")).ToHaveTextAsync($"a{evil}{wide[..30]}");
        await Expect(page.Locator(ConsumerCells)).ToHaveTextAsync(
        [
            "thrower", "topic actor", "news",
            $"parked at position 1InvalidOperationException: {evil}{wide}", "28",
            evil + wide[..30], "subscription", "news", "no reader", "3",
        ]);
        await OpenAsync(1, "0000  00 ff 41" + new string(' ', 41) + "..A");
        await OpenAsync(2, """
            {
              "id": 12345678901234567890,
              "a": [],
              "b": [
                "}\",:"
              ]
            }
            """);
        await OpenAsync(0, $"{evil}\\u202e{wide}");
        await Expect(page.Locator("#message .headers > *")).ToHaveTextAsync(
            ["subject", evil + wide, evil + wide, $"\\u001b{evil}{wide}"]);

        await ClickAsync(page, "Older");
        await Expect(rows).ToHaveTextAsync(Orders(7, 6, 5, 4, 3, 2, 1, 0));
        await ClickAsync(page, "Newer");
        await Expect(rows).ToHaveCountAsync(20);
        await page.GetByLabel("Subject").FillAsync("*.3.>");
        await ClickAsync(page, "Show");
        await Expect(rows).ToHaveTextAsync(Orders(23, 13, 3));
        await page.GetByLabel("Subject").FillAsync($"{evil}..");
        await ClickAsync(page, "Show");
        await Expect(page.Locator("#messages .status")).ToContainTextAsync("subject");
        await Expect(rows).ToHaveCountAsync(0);
        await page.GetByLabel("Subject").FillAsync("");
        await page.GetByLabel("Go to time").FillAsync("2001-02-03T04:05:06");
        await ClickAsync(page, "Show");
        await Expect(rows.First).ToHaveTextAsync("order 19");
        await ClickAsync(page, "Newest");
        await Expect(rows.First).ToContainTextAsync(evil);

        network.Cut("a", "b");
        await SaysAsync(page, $"b{evil}{wide[..30]} is unreachable.");
        await Expect(page.Locator("#findings strong"))
            .ToHaveTextAsync("Topic actor thrower is parked.");
        foreach (var width in new[] { 1280, 700, 360 })
        {
            await page.SetViewportSizeAsync(width, 800);
            await Cluster.UntilAsync(
                () => page.EvaluateAsync<bool>(
                    "document.scrollingElement.scrollWidth <= innerWidth"),
                () => $"the page is wider than {width} pixels");
        }

        using var client = new HttpClient { BaseAddress = new(api.Address) };
        await node.JoinPublicAsync(new("settings"), default);
        var odd = $"z/?#%2F {evil}";
        foreach (var key in Enumerable.Range(10, 20).Select(i => $"k{i}").Append(odd))
        {
            using var value = new StringContent($"{key} {wide}");
            using var put = await client.PutAsync(
                $"/topics/settings/keys/{Uri.EscapeDataString(key)}", value);
            put.EnsureSuccessStatusCode();
        }

        await page.GetByLabel("Topic to browse").SelectOptionAsync("settings");
        await ClickAsync(page, "Keys");
        await ClickAsync(page, "List keys");
        await Expect(page.Locator("#keys tbody tr")).ToHaveCountAsync(20);
        await ClickAsync(page, "Next");
        await Expect(page.Locator("#keys tbody tr > *")).ToHaveTextAsync([odd, $"{odd} {wide}"]);
        await page.GetByLabel("Prefix").FillAsync("k29");
        await ClickAsync(page, "List keys");
        await Expect(page.Locator("#keys tbody th")).ToHaveTextAsync(["k29"]);

        await Expect(page.Locator("img")).ToHaveCountAsync(0);
        Assert.All(problems, problem => Assert.Contains(
            "status of 400", problem, StringComparison.Ordinal));
        await api.BeginStopAsync();

        async Task OpenAsync(int row, string body)
        {
            await rows.Nth(row).ClickAsync();
            await Expect(page.Locator("#message pre")).ToBeVisibleAsync();
            Assert.Equal(body, await page.Locator("#message pre").TextContentAsync());
            await ClickAsync(page, "Close");
        }

        static string[] Orders(params int[] numbers) => [.. numbers.Select(i => $"order {i}")];
    }

    [BrowserFact]
    [Row("G8")]
    public async Task The_keys_of_a_latest_value_topic_are_listed_as_text()
    {
        const string Markup = "<img src=x>";
        await using var rig = await ApiRig.StartAsync(new());
        var prices = await rig.Node.OpenLatestAsync("prices");
        await prices.WriteAsync(
            Enumerable.Range(10, 20).Select(i => LatestWrite.Put($"item/{i}", $"{i}.99")));
        await prices.WriteAsync([LatestWrite.Put($"z{Markup}", Markup)]);
        await prices.PutAsync(
            "logo", new byte[] { 0xff, 1 }, new() { TimeToLive = TimeSpan.FromDays(1) });
        var page = await browser.OpenAsync(rig.Server.Address);

        await page.GetByLabel("Topic to browse").SelectOptionAsync("prices");
        await ClickAsync(page, "Keys");

        await Expect(page.Locator("#keys tbody tr")).ToHaveCountAsync(20);
        await Expect(page.Locator("#keys .summary")).ToContainTextAsync("22 keys");
        await Expect(page.Locator("#keys .kind")).ToBeHiddenAsync();
        await ClickAsync(page, "Next");
        await Expect(page.Locator("#keys tbody tr > *"))
            .ToContainTextAsync(["logo", "binary, 2 bytes", $"z{Markup}", Markup]);
        await prices.DeleteAsync("item/29");
        await page.GetByLabel("Prefix").FillAsync("item/2");
        await ClickAsync(page, "List keys");
        await Expect(page.Locator("#keys tbody tr")).ToHaveCountAsync(9);
    }

    private sealed class Thrower(string error) : TopicActor
    {
        protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop) =>
            throw new InvalidOperationException(error);
    }
}
