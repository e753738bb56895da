using Gossip.Actors;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Server;
using Gossip.Host.Tests.Api;
using Gossip.Host.Tests.Fleets;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using static Gossip.Host.Tests.Dashboard.PageSteps;
using static Microsoft.Playwright.Assertions;

namespace Gossip.Host.Tests.Dashboard;

/// <summary>The views of the dashboard have addresses, and say only what the node knows.</summary>
[Slow]
[Row("G58")]
public sealed class AddressTests(Browser browser) : IClassFixture<Browser>, IAsyncLifetime
{
    private readonly Cluster _cluster =
        new(onDisk: false) { Tune = (name, options) => options with { NodeName = name } };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [BrowserFact]
    public async Task A_page_of_a_topic_and_an_open_message_survive_a_reload_and_going_back()
    {
        var topic = $"shop/{new string('W', 120)}";
        await using var rig = await ApiRig.StartAsync(new());
        await rig.Node.PublishManyAsync(topic, Enumerable.Range(0, 25).Select(i => $"order {i}"));
        await rig.Node.PublishAsync("news", "newer");
        var page = await browser.OpenAsync(rig.Server.Address);
        var problems = Watch(page, rig.Server.Address);
        var (rows, body) = (page.Locator(".message code"), page.Locator("#message pre"));
        await page.GetByLabel("Topic to browse").SelectOptionAsync(topic);
        await page.Locator(".topic", new() { HasText = "shop" }).ClickAsync();
        await ClickAsync(page, "Older");
        await Expect(rows).ToHaveCountAsync(5);
        await FitsAsync(page, "long-name");
        await page.Locator("#theme").ClickAsync();
        await rows.First.ClickAsync();
        await Expect(body).ToHaveTextAsync("order 4");

        await page.ReloadAsync();

        await Expect(body).ToHaveTextAsync("order 4");
        await Expect(page.Locator("html")).ToHaveAttributeAsync("data-theme", "dark");
        await Expect(page.Locator(".topic[aria-expanded=true]")).ToContainTextAsync(topic);
        await FitsAsync(page, "message");
        await page.GoBackAsync();
        await Expect(body).ToBeHiddenAsync();
        await Expect(rows).ToHaveCountAsync(5);
        await page.GoBackAsync();
        await Expect(rows).ToHaveCountAsync(20);
        await page.GoForwardAsync();
        await page.GoForwardAsync();
        await Expect(body).ToBeVisibleAsync();
        var shared = page.Url;
        await page.Keyboard.PressAsync("Escape");
        await page.WaitForFunctionAsync("() => !location.hash.includes('message=')");
        Assert.Empty(problems);

        page = await browser.OpenAsync(shared);
        await Expect(page.Locator("#message pre")).ToHaveTextAsync("order 4");
    }

    [BrowserFact]
    public async Task An_address_of_something_unknown_says_so()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var start = $"{rig.Server.Address}/dashboard/#";
        var page = await browser.OpenAsync($"{start}topic=gone&tab=constructor&topics=nothing");

        await Expect(page.Locator("#browse .unknown"))
            .ToHaveTextAsync("This topic is not known here.");
        await Expect(page.Locator("#topics .no-match")).ToBeVisibleAsync();
        foreach (var (part, place, text) in new[]
        {
            ("group=news/gone", "#group .about", "This consumer group is not known here."),
            ("letters=gone", "#letters .summary", "This consumer group is not known here."),
            ("message=news/7.0", "#message .status", "This node does not have the message."),
            ("message=news/..", "#message .status", "cannot be used in a URL"),
        })
        {
            await page.GotoAsync(start + part);
            await Expect(page.Locator(place)).ToContainTextAsync(text);
            await Expect(page.Locator("dialog[open]")).ToHaveCountAsync(1);
        }

        Assert.Equal(["news"], (await rig.Node.TopicsAsync()).Select(topic => topic.Name.Value));
    }

    [BrowserFact]
    public async Task A_peer_is_shown_with_the_topics_that_it_lacks()
    {
        var peer = await _cluster.StartAsync("bergen", null);
        var node = await _cluster.StartAsync("oslo", null, peer);
        await node.PublishAsync("orders", "one");
        await node.PublishAsync("prices", "two");
        await using var api = await ApiServer.StartAsync(
            node, new(new(), "127.0.0.1:0"), NullLoggerFactory.Instance, TimeProvider.System,
            default);
        var page = await browser.OpenAsync(api.Address);
        await SaysAsync(page, "All 2 nodes are in sync in their shared topics.");
        await Expect(page.Locator("#detail"))
            .ToContainTextAsync("1 topic in common. Not on every node: orders and prices.");

        await ClickAsync(page, "bergen");
        await page.ReloadAsync();

        await Expect(page.Locator(".chosen p"))
            .ToContainTextAsync("does not replicate 2 topics with this node: orders and prices.");
        await peer.JoinPublicAsync(new("orders"), default);
        await Expect(page.Locator(".chosen p")).ToContainTextAsync(
            "1 topic with this node: prices. It has no lag in the topics that both have.");
        await api.BeginStopAsync();
    }

    [BrowserFact]
    public async Task Latest_values_follow_their_changes_and_a_long_one_opens()
    {
        var text = $"{new string('x', 900)} end";
        await using var rig = await ApiRig.StartAsync(new());
        var prices = await rig.Node.OpenLatestAsync("prices");
        await prices.WriteAsync([LatestWrite.Put("a/b c&d", "old")]);
        var page = await browser.OpenAsync($"{rig.Server.Address}/#topic=prices&tab=keys");
        await Expect(page.Locator("#keys td span")).ToHaveTextAsync("old");

        await prices.WriteAsync([LatestWrite.Put("a/b c&d", text)]);

        await Expect(page.Locator("#keys td span")).ToHaveTextAsync($"{text[..500]}…");
        await FollowAsync(page.Locator("#keys"), "a/b c&d");
        await page.ReloadAsync();
        await Expect(page.Locator("#value pre")).ToHaveTextAsync(text);
        await FitsAsync(page, "value");
    }

    [BrowserFact]
    public async Task The_newest_entries_say_where_some_are_left_out()
    {
        await using var rig = await ApiRig.StartAsync(new());
        await rig.Node.PublishAsync("news", "first");
        var page = await browser.OpenAsync(rig.Server.Address);
        await Expect(page.Locator("#entries code")).ToHaveTextAsync("first");

        for (var i = 0; await page.Locator("#entries small").CountAsync() == 0; i++)
        {
            Assert.True(i < 10_000, "No gap is shown.");
            await rig.Node.PublishAsync("news", $"next {i}");
        }

        await Expect(page.Locator("#entries small").First).ToContainTextAsync("left out");
    }

    [BrowserFact]
    public async Task A_viewer_over_TLS_is_told_what_it_lacks_starts_nothing_and_signs_out()
    {
        var folder = Directory.CreateDirectory(_cluster.DirectoryOf("api")).FullName;
        var (path, _) = ApiRig.Tokens(folder);
        var token = AccessToken.Draw();
        new TokenFile(path).Add(new("guest", Scope.View, AccessToken.HashOf(token)));
        var (certificate, key) = ApiRig.Certificate(folder);
        await using var rig = await ApiRig.StartAsync(
            new() { Tokens = path, Certificate = certificate, CertificateKey = key });
        await rig.Node.PublishAsync("news", "secret");
        Assert.Equal("https", rig.Address.Scheme);
        var page = await browser.OpenAsync($"{rig.Server.Address}/#message=news/1.0");

        await SignInAsync(page, $"“{token}”");
        await SaysAsync(page, "This token is not valid for this node.");
        await page.ReloadAsync();
        await SignInAsync(page, token);

        await Expect(page.Locator("#message pre")).ToHaveTextAsync("secret");
        await ClickAsync(page, "Close");
        await Expect(page.Locator("#rights")).ToContainTextAsync("the scope admin");
        await ClickAsync(page, "Keys");
        await ClickAsync(page, "List keys");
        await Expect(page.Locator("#keys .status")).ToContainTextAsync("needs the scope admin");
        Assert.Empty(await rig.Node.ActorsAsync());
        await FitsAsync(page, "viewer");
        await ClickAsync(page, "Sign out");
        await SaysAsync(page, "This node requires a token.");
        await Expect(page.Locator("body")).Not.ToContainTextAsync("secret");
    }

    [BrowserFact]
    public async Task A_hub_leads_from_a_site_to_its_messages_and_back()
    {
        await using var hub = await ServedHub.StartAsync(_cluster);
        var oslo = await _cluster.EnrolAsync("oslo", hub.Node);
        var bergen = await _cluster.EnrolAsync("bergen", hub.Node);
        await oslo.PublishAsync(FleetTopics.OwnSite, "sale in oslo");
        await bergen.PublishAsync(FleetTopics.OwnSite, "sale in bergen");
        var page = await browser.OpenAsync(hub.Api.Address);
        var problems = Watch(page, hub.Api.Address);
        await SaysAsync(page, "2 of 2 sites are connected.");
        await FollowAsync(page.Locator("#sites"), "bergen");
        await page.GetByLabel("Find a site").FillAsync("os");
        await FollowAsync(page.Locator("#sites"), "oslo");

        await page.ReloadAsync();

        await Expect(page.Locator("#sites tbody th")).ToHaveTextAsync(["oslo"]);
        await Expect(page.Locator(".message code")).ToHaveTextAsync(["sale in oslo"]);
        await page.GoBackAsync();
        await Expect(page.Locator(".message code")).ToHaveTextAsync(["sale in bergen"]);
        await FitsAsync(page, "hub");
        Assert.Empty(problems);
    }
}
