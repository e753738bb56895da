using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Storage;
using Gossip.AspNetCore.Tests.Embedded;
using Gossip.EntityFrameworkCore;
using Gossip.Host.Tests.Api;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using static Gossip.Host.Tests.Dashboard.PageSteps;
using static Microsoft.Playwright.Assertions;

namespace Gossip.Host.Tests.Dashboard;

/// <summary>An operator finds out what happened to an order, with only the dashboard.</summary>
[Slow]
[Row("G58")]
public sealed class OnCallTests(Browser browser) : IClassFixture<Browser>, IDisposable
{
    private const string Key = "order <b>123</b> & #1";
    private const string Error = "<i>The card was declined.</i>";

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-call-").FullName;
    private readonly ConcurrentQueue<string> _handled = new();
    private volatile bool _isBroken = true;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [BrowserFact]
    public async Task A_stuck_order_is_found_retried_and_given_up_with_a_cookie()
    {
        await using var app = await StartShopAsync();
        var node = app.App.Services.GetRequiredService<GossipNode>();
        await using var billing = await WorkAsync(node, attempts: null);
        await using var mail =
            await node.Groups.JoinAsync<string>("orders", "mail", (_, _) => Task.CompletedTask);
        await PublishAsync(node, ("placed", Key), ("paid", Key), ("fraud", "order 124"));
        var page = await OpenAsync(app);
        var problems = Watch(page, app.Address);
        var (failing, states) = (page.Locator("#group li:has(.actions):not(.gone)"),
            page.Locator("#story li li", new() { HasText = "billing" }));
        await SaysAsync(page, "Consumer group billing has 2 failing messages.");

        await FollowAsync(page.Locator("#consumers"), "2 failing messages");
        await page.ReloadAsync();

        await Expect(failing.Locator("strong")).ToContainTextAsync([Error, Error]);
        await Expect(failing.First).ToContainTextAsync("1 attempt, the next in");
        await Expect(page.Locator("#group th")).ToHaveTextAsync("shop-1");
        await FitsAsync(page, "group");
        await FollowAsync(failing, Key);
        await Expect(page.Locator("#group")).ToBeHiddenAsync();
        await Expect(page.Locator("#story ol code")).ToHaveTextAsync(["placed", "paid"]);
        await Expect(states).ToContainTextAsync(["being retried, 1 attempt", "waiting behind"]);
        await Expect(states.First).ToContainTextAsync(Error);
        await Expect(page.Locator("#story li li", new() { HasText = "mail" }))
            .ToHaveTextAsync(["mail: finished", "mail: finished"]);
        await states.Last.Locator("a").Last.ClickAsync();
        await Expect(page.Locator("#story .named code")).ToHaveTextAsync("placed");
        await Expect(page.Locator("#story .status")).ToHaveTextAsync(
            $"Found 2 messages through this id and its partition key, “{Key}”.");
        await FitsAsync(page, "story");

        await FollowAsync(states, "billing");
        await failing.Filter(new() { HasText = "124" }).GetByText("Give up…").ClickAsync();
        await ClickAsync(page, "Give up");
        await Expect(failing).ToHaveCountAsync(1);
        _isBroken = false;
        await failing.GetByText("Retry now").ClickAsync();
        await Expect(failing).ToHaveCountAsync(0);
        await page.GoBackAsync();
        await Expect(states).ToHaveTextAsync(["billing: finished", "billing: finished"]);
        Assert.Equal(["placed", "paid"], _handled);

        await FollowAsync(page.Locator("#messages"), "order 124");
        await FollowAsync(states, "dead letter");
        await Expect(page.Locator("#letters li")).ToContainTextAsync("order 124");
        await Expect(page.Locator("main :is(b:not(.number), i), dialog :is(b, i)"))
            .ToHaveCountAsync(0);
        Assert.Empty(problems);
    }

    [BrowserFact]
    public async Task Two_clicks_on_one_place_retry_one_dead_letter_and_keep_the_focus()
    {
        await using var rig = await ApiRig.StartAsync(new());
        await using var billing = await WorkAsync(rig.Node, attempts: 1);
        await PublishAsync(rig.Node, ("a", Key), ("b", Key), ("c", Key));
        var page = await browser.OpenAsync(rig.Server.Address);
        await FollowAsync(page.Locator("#consumers"), "3 dead letters");
        await Expect(page.Locator("#letters li")).ToHaveCountAsync(3);
        await FitsAsync(page, "letters");
        var retry = page.Locator("#letters li button").First;
        var box = (await retry.BoundingBoxAsync())!;
        _isBroken = false;

        await page.Mouse.ClickAsync(box.X + 5, box.Y + 5);
        await Expect(page.Locator("#letters li:not(.gone) code")).ToHaveTextAsync(["b", "c"]);
        await page.Mouse.ClickAsync(box.X + 5, box.Y + 5);

        await Expect(retry).ToBeFocusedAsync();
        await Expect(retry).ToBeDisabledAsync();
        await ClickAsync(page, "Retry all…");
        await ClickAsync(page, "Cancel");
        await rig.Node.Groups.WaitUntilIdleAsync("orders", "billing");
        Assert.Equal(["a"], _handled);
    }

    [BrowserFact]
    public async Task A_group_and_a_worker_are_paused_and_a_group_without_workers_is_a_notice()
    {
        _isBroken = false;
        await using var rig = await ApiRig.StartAsync(new());
        var page = await browser.OpenAsync($"{rig.Server.Address}/#group=orders/billing");
        var state = page.Locator("#group td").First;
        await using (await WorkAsync(rig.Node, attempts: null))
        {
            foreach (var (what, title) in new[]
                { (" the group", "is paused"), ("", "has paused workers") })
            {
                var before = _handled.Count;
                await page.Locator($"#group button:text-is('Pause{what}')").ClickAsync();
                await Expect(state).ToHaveTextAsync("paused");
                await Expect(page.Locator("#group .status")).ToContainTextAsync("marked as paused");
                await PublishAsync(rig.Node, ("placed", Key));
                await SaysAsync(page, $"Consumer group billing {title}.");
                await Expect(page.Locator("#group .about")).ToContainTextAsync("1 waiting message");
                await FitsAsync(page, "paused");
                Assert.Equal(before, _handled.Count);

                await ClickAsync(page, $"Resume{what}");
                await Expect(page.Locator("#group .about")).ToContainTextAsync("0 waiting");
                await Expect(page.Locator("#group .status")).ToContainTextAsync("as resumed");
                Assert.Equal(before + 1, _handled.Count);
            }
        }

        await rig.Node.PublishManyAsync("orders", Enumerable.Repeat("placed", 500));

        await SaysAsync(page, "Consumer group billing has no worker.");
        await Expect(page.Locator("#detail")).ToContainTextAsync("500 waiting messages");
    }

    [BrowserFact]
    public async Task Delayed_messages_are_counted_and_listed_with_those_of_an_outbox()
    {
        await using var app = await StartShopAsync();
        await using var scope = app.App.Services.CreateAsyncScope();
        var node = app.App.Services.GetRequiredService<GossipNode>();
        var shop = scope.ServiceProvider.GetRequiredService<Shop>();
        await node.PublishAsync("reminders", "pay", Later("first"));
        await node.PublishAsync("reminders", "pay", Later("second"));
        shop.Publish("reminders", "pay", Later("third"));
        await shop.SaveChangesAsync();
        var page = await OpenAsync(app);
        var problems = Watch(page, app.Address);

        await page.GetByLabel("Topic to browse").SelectOptionAsync("reminders");
        await FollowAsync(page.Locator("#messages"), "It has 3 delayed messages.");
        await page.ReloadAsync();

        await Expect(page.Locator("[data-tab=delayed]")).ToHaveTextAsync("Delayed (3)");
        await Expect(page.Locator("#delayed td:last-child"))
            .ToHaveTextAsync(["first", "second", "thirdin an outbox"]);
        await Expect(page.Locator("#delayed .when").First).ToHaveTextAsync("in 5 days");
        await Expect(page.Locator("#outboxes td").Nth(3)).ToHaveTextAsync("1");
        await FollowAsync(page.Locator("#delayed"), Key);
        await Expect(page.Locator("#story tbody tr")).ToHaveCountAsync(3);
        await FitsAsync(page, "delayed");
        await node.CancelDelayedAsync("reminders", "first");
        await Expect(page.Locator("[data-tab=delayed]")).ToHaveTextAsync("Delayed (2)");
        Assert.Empty(problems);

        static PublishOptions Later(string id) =>
            new() { Delay = TimeSpan.FromDays(5), DelayKey = id, PartitionKey = Key };
    }

    [BrowserFact]
    public async Task A_search_for_a_text_shows_its_progress_and_is_canceled_and_continued()
    {
        await using var rig = await ApiRig.StartAsync(new());
        await rig.Node.PublishAsync("news", "the needle");
        for (var i = 0; i < 130; i++)
        {
            await rig.Node.PublishAsync("news", $"hay {i}");
        }

        var page = await browser.OpenAsync(rig.Server.Address);
        var (status, rows) = (page.Locator("#story .status"), page.Locator("#story ol code"));
        await FindAsync(page, "needle");
        await Expect(status).ToContainTextAsync("No message with this partition key or id");
        await ClickAsync(page, "Search for this text");
        await page.ReloadAsync();
        await Expect(rows).ToHaveTextAsync(["the needle"]);
        await Expect(status).ToHaveTextAsync(
            "The search is complete. Found 1 message. For current states, open a key or an id.");

        await FindAsync(page, "hay");
        await ClickAsync(page, "Search for this text");
        await Expect(status)
            .ToHaveTextAsync("The search is paused. Found 100 messages in 100 of 131 entries.");

        // This request gets no answer, as if the node were slow.
        await page.RouteAsync("**/search?*", _ => { }, new() { Times = 1 });
        await ClickAsync(page, "Continue");
        await Expect(status).ToContainTextAsync("Searching… Found 100 messages");
        await FitsAsync(page, "search");
        await ClickAsync(page, "Cancel");
        await Expect(status).ToContainTextAsync("The search was canceled.");
        await ClickAsync(page, "Continue");
        await Expect(status).ToHaveTextAsync(
            "The search is complete. Found 130 messages. For current states, open a key or an id.");

        await rows.Last.ClickAsync();
        await page.Locator("#message .facts a").ClickAsync();
        await Expect(rows).ToHaveTextAsync(["hay 0"]);
    }

    [BrowserFact]
    public async Task A_parked_actor_is_retried_once_its_cause_is_fixed()
    {
        await using var rig = await ApiRig.StartAsync(new());
        await rig.Node.AttachAsync(new("news"), "printer", () => new Printer(this), default);
        await rig.Node.PublishAsync("news", "page");
        var page = await browser.OpenAsync(rig.Server.Address);
        await SaysAsync(page, "Topic actor printer is parked.");
        await Expect(page.Locator("#detail")).ToContainTextAsync(Error);
        await FitsAsync(page, "parked");
        _isBroken = false;

        await ClickAsync(page, "Retry");

        await SaysAsync(page, "This node has no connected peers.");
        await Cluster.UntilAsync(
            () => Task.FromResult(!_handled.IsEmpty), () => "the entry is not handled");
        await Expect(page.Locator("#verdict")).ToBeFocusedAsync();
    }

    private static async Task PublishAsync(
        GossipNode node, params (string Text, string Key)[] messages)
    {
        foreach (var (text, key) in messages)
        {
            await node.PublishAsync("orders", text, new() { PartitionKey = key });
        }
    }

    private async Task<Application> StartShopAsync()
    {
        var connection = $"Data Source={Path.Combine(_folder, "shop.db")};Pooling=False";
        await using (var empty =
            new Shop(new DbContextOptionsBuilder<Shop>().UseSqlite(connection).Options))
        {
            await empty.Database.EnsureCreatedAsync();
        }

        return await Application.StartAsync(
            services =>
            {
                services.AddDbContext<Shop>(db => db.UseSqlite(connection))
                    .AddGossipOutbox<Shop>()
                    .AddGossip(Application.Options with { NodeName = "shop-1" });
                Application.AddSignIn(services);
            },
            web =>
            {
                Application.MapSignIn(web);
                web.MapGossip("/ops").RequireAuthorization(Application.Operators);
            });
    }

    private async Task<IPage> OpenAsync(Application app)
    {
        var page = await browser.OpenAsync("about:blank");
        await page.Context.APIRequest.GetAsync($"{app.Address}/sign-in?role=operator");
        await page.GotoAsync($"{app.Address}/ops");
        return page;
    }

    private Task<ConsumerGroupWorker> WorkAsync(GossipNode node, int? attempts) =>
        node.Groups.JoinAsync<string>(
            "orders", "billing", (message, _) => HandleAsync(message.Value),
            new()
            {
                MaxAttempts = attempts,
                RetryDelay = TimeSpan.FromHours(1),
                MaxRetryDelay = TimeSpan.FromHours(1),
                StuckAfter = Timeout.InfiniteTimeSpan,
            });

    private Task HandleAsync(string text)
    {
        _handled.Enqueue(_isBroken ? throw new IOException(Error) : text);
        return Task.CompletedTask;
    }

    private sealed class Shop(DbContextOptions<Shop> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddGossipTables();
    }

    private sealed class Printer(OnCallTests tests) : TopicActor
    {
        protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop) =>
            tests.HandleAsync("page");
    }
}
