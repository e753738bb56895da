using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Hosting;
using Gossip.AspNetCore.Tests.Embedded;
using Gossip.Host.Server;
using Gossip.Host.Tests.Api;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using static Gossip.Host.Tests.Dashboard.PageSteps;
using static Microsoft.Playwright.Assertions;

namespace Gossip.Host.Tests.Dashboard;

/// <summary>The dashboard with owned topics, dead letters and nodes that only dial out.</summary>
[Slow]
[Row("G8")]
public sealed class BranchBrowserTests(Browser browser) : IClassFixture<Browser>, IAsyncLifetime
{
    private const string Error = "<b>The printer has no paper.</b>";

    private readonly Cluster _cluster = new();
    private readonly ConcurrentQueue<string> _handled = new();
    private volatile bool _isBroken = true;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [BrowserFact]
    public async Task The_page_sends_no_request_that_a_name_would_lead_to_another_route()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var page = await browser.OpenAsync($"{rig.Server.Address}/dashboard/");

        var outcome = await page.EvaluateAsync<string>("""
            import('/dashboard/feed.js')
              .then(({ post }) => post('topics/news/groups/g/dead-letters/../discard'))
              .then(() => 'sent', (failure) => failure.message)
            """);

        Assert.Equal("The name or key '..' cannot be used in a URL.", outcome);
    }

    [BrowserFact]
    public async Task A_head_office_names_its_shops_topics_types_and_entity_classes()
    {
        _cluster.Messages.Add<Sale>("sale-completed");
        var office = await StartAsync("office");
        var sales = await office.Policies.CreateAsync("sales", new());
        var prices = await office.Policies.CreateAsync("prices", new());
        await office.AttachEntitiesAsync(prices.Name, new KeyValue());
        GossipNode[] shops = [await StartAsync("bergen", office), await StartAsync("oslo", office)];
        foreach (var shop in shops)
        {
            await office.Policies.InviteAsync(sales.Name, shop.Did, new());
            await shop.JoinAsync(sales);
            await Cluster.UntilAsync(
                async () => await Record.ExceptionAsync(
                    () => shop.PublishAsync($"{sales}", new Sale(42))) is null,
                () => "the shop cannot publish");
        }

        await using var worker = await WorkAsync<Sale>(office, $"{sales}");
        await using var api = await ServeAsync(office);
        var page = await browser.OpenAsync(api.Address);
        var problems = Watch(page, api.Address);
        await SaysAsync(page, "Consumer group receipts has 2 dead letters.");
        await Expect(page.Locator("#connected")).ToHaveTextAsync("2 of 2");

        // After a reload, the page knows the name only if the node does.
        await _cluster.StopAsync(shops[0]);
        await Expect(page.Locator("#connected")).ToHaveTextAsync("1 of 2");
        await page.ReloadAsync();

        await Expect(page.Locator("#nodes tr", new() { HasText = "bergen" }))
            .ToContainTextAsync("not connected for");
        await Expect(page.Locator(".topic .name")).ToHaveTextAsync(
            ["prices@office", "sales@office", "receipts: dead letters of sales@office"]);
        await Expect(page.Locator("#consumers .kind")).ToHaveTextAsync(["group", "entity class"]);
        await page.GetByLabel("Topic to browse").SelectOptionAsync("sales@office");
        await Expect(page.Locator(".message", new() { HasText = "bergen" }).Locator(".type"))
            .ToHaveTextAsync("sale-completed");
        await Expect(page.Locator("main")).Not.ToContainTextAsync("did:key");
        await Expect(page.Locator("#findings li")).ToHaveCountAsync(0);
        Assert.Empty(problems);
        await api.BeginStopAsync();
    }

    [BrowserFact]
    public async Task An_uninvited_shop_is_told_to_get_an_invitation()
    {
        var office = await StartAsync("office");
        var prices = await office.Policies.CreateAsync("prices", new());
        var shop = await StartAsync("bergen", office);
        await shop.JoinAsync(prices);
        await using var api = await ServeAsync(shop);
        var page = await browser.OpenAsync(api.Address);

        await SaysAsync(page, "This node has no access to prices@office.");
        await Expect(page.Locator("#detail")).ToContainTextAsync($"invite TOPIC {shop.Did}");
        await Expect(page.Locator(".topic .same")).ToHaveTextAsync("no access yet");
        await page.Locator(".topic").ClickAsync();
        await Expect(page.Locator(".opened")).ToContainTextAsync($"{prices.Name}");
        await Expect(page.Locator("main")).Not.ToContainTextAsync("topics join");

        await office.Policies.InviteAsync(prices.Name, shop.Did, new());
        await SaysAsync(page, "All 2 nodes are in sync.");
        await api.BeginStopAsync();
    }

    [BrowserFact]
    public async Task An_administrator_with_a_cookie_retries_and_discards_dead_letters()
    {
        await using var app = await Application.StartAsync(
            services =>
            {
                services.AddGossip(Application.Options with { NodeName = "office" });
                Application.AddSignIn(services);
            },
            web =>
            {
                Application.MapSignIn(web);
                web.MapGossip("/ops").RequireAuthorization(Application.Operators);
            });
        var node = app.App.Services.GetRequiredService<GossipNode>();
        var topic = await node.Policies.CreateAsync("sales/north", new());
        await using var worker = await WorkAsync<string>(node, $"{topic}");
        await node.PublishManyAsync($"{topic}", Enumerable.Range(10, 12).Select(i => $"sale {i}"));
        var page = await browser.OpenAsync("about:blank");
        await page.Context.APIRequest.GetAsync($"{app.Address}/sign-in?role=operator");
        var problems = Watch(page, $"{app.Address}/ops");
        await page.GotoAsync($"{app.Address}/ops");
        await SaysAsync(page, "Consumer group receipts has 12 dead letters.");
        Assert.Equal("403 origin-refused", await app.AskAsync(
            $"POST /ops/topics/{Uri.EscapeDataString(topic.Name.Value)}/groups/receipts/discard",
            await app.SignInAsync("operator"), "Sec-Fetch-Site: cross-site"));

        await ClickAsync(page, "Show dead letters");
        var rows = page.Locator("#letters li:not(.gone)");
        var status = page.Locator("#letters .status");
        await Expect(rows).ToHaveCountAsync(10);
        await Expect(rows.First).ToContainTextAsync(Error);
        await ClickAsync(page, "Next");
        await Expect(rows).ToHaveCountAsync(2);
        var texts = await rows.Locator("code").AllTextContentsAsync();
        await FollowAsync(page.Locator("#letters"), texts[0]);
        await Expect(page.Locator("#message pre")).ToHaveTextAsync(texts[0]);
        await page.Locator("#message form button").ClickAsync();

        _isBroken = false;
        await rows.First.GetByText("Retry").ClickAsync();
        await Expect(rows.Locator("code")).ToHaveTextAsync([texts[1]]);
        await node.Groups.WaitUntilIdleAsync($"{topic}", "receipts");
        Assert.Equal([texts[0]], _handled);
        await ClickAsync(page, "Discard all…");
        await ClickAsync(page, "Cancel");
        await rows.GetByText("Discard…").ClickAsync();
        await ClickAsync(page, "Discard");
        await Expect(rows).ToHaveCountAsync(0);
        await ClickAsync(page, "Previous");
        await Expect(rows).ToHaveCountAsync(10);
        await ClickAsync(page, "Retry all…");
        await page.Locator("#question .needs").ClickAsync();
        await Expect(status).ToHaveTextAsync("Sent 10 messages back to the group.");
        await node.Groups.WaitUntilIdleAsync($"{topic}", "receipts");
        Assert.Equal(11, _handled.Count);
        Assert.DoesNotContain(texts[1], _handled);

        _isBroken = true;
        await node.PublishAsync($"{topic}", "late");
        await Expect(rows.Locator("code")).ToHaveTextAsync(["late"]);
        await ClickAsync(page, "Discard all…");
        await page.RunAndWaitForRequestAsync(
            () => ClickAsync(page, "Discard"),
            request => request.Url.EndsWith("/discard?all=true", StringComparison.Ordinal));
        await Expect(status).ToHaveTextAsync("Discarded 1 dead letter.");
        await SaysAsync(page, "This node has no connected peers.");
        Assert.Empty(problems);
    }

    [BrowserFact]
    public async Task A_reader_sees_dead_letters_without_buttons_until_its_token_is_revoked()
    {
        var (path, tokens) = ApiRig.Tokens(_cluster.DirectoryOf(""));
        await using var rig = await ApiRig.StartAsync(new() { Tokens = path });
        await using var worker = await WorkAsync<string>(rig.Node, "news");
        await rig.Node.PublishAsync("news", "sale");
        var page = await browser.OpenAsync(rig.Server.Address);
        await SignInAsync(page, tokens["read"]);

        await ClickAsync(page, "Show dead letters");

        await Expect(page.Locator("#letters button:visible")).ToHaveTextAsync(["Close"]);
        await Expect(page.Locator("#letters code")).ToHaveTextAsync("sale");
        await Expect(page.Locator("#letters .needs-admin")).ToBeVisibleAsync();
        new TokenFile(path).Remove("read");
        await Expect(page.Locator("#letters")).ToBeHiddenAsync();
    }

    private static Task<ApiServer> ServeAsync(GossipNode node) => ApiServer.StartAsync(
        node, new(new(), "127.0.0.1:0"), NullLoggerFactory.Instance, TimeProvider.System, default);

    private Task<GossipNode> StartAsync(string name, params GossipNode[] office) =>
        _cluster.StartAsync(
            name,
            options => options with
            {
                NodeName = name,
                Listen = office.Length == 0 ? options.Listen : null,
                Topics = [],
                Cluster = true,
                MemberSecretFile = _cluster.DirectoryOf("secret"),
            },
            office);

    private Task<ConsumerGroupWorker> WorkAsync<T>(GossipNode node, string topic)
        where T : notnull => node.Groups.JoinAsync<T>(
        topic, "receipts",
        (message, _) =>
        {
            _handled.Enqueue(_isBroken ? throw new IOException(Error) : $"{message.Value}");
            return Task.CompletedTask;
        },
        new() { MaxAttempts = 1 });

    private sealed record Sale(int Total);
}
