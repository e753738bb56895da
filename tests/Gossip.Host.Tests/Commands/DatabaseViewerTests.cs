using System.IO.Pipelines;
using System.Net;
using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Actors.Api.Maintenance;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Shared;
using Gossip.Host.Commands;
using Gossip.Host.Node;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Commands;

/// <summary>A viewer of a shared database that keeps running, as for the dashboard.</summary>
[Row("G58")]
[Slow]
public sealed class DatabaseViewerTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [PostgresFact]
    public async Task The_dashboard_follows_the_database_and_retries_a_dead_letter()
    {
        await using var shop = new ViewedService(await server.CreateDatabaseAsync());
        await shop.StartAsync();
        using var command = GossipProcess.Start("dashboard", "--database", shop.Database, "--json");
        var url = (string)JsonNode.Parse((await command.ReadLineAsync())!)!["dashboard"]!;
        using var http = new HttpClient { BaseAddress = new(url) };
        using var stream = new StreamReader(await http.GetStreamAsync("stream"));
        JsonObject view = [];

        await shop.StartWorkerAsync();
        await shop.PublishAsync("good-1", "bad-1");
        await WatchAsync(() => (int?)view["groups/orders/billing"]?["deadLetters"] == 1
            && (int?)view["groups/orders/billing"]?["lag"] == 0);
        shop.Broken.Clear();
        using var foreign = new HttpRequestMessage(HttpMethod.Get, "/groups");
        foreign.Headers.Host = "shop.example";
        using var refused = await http.SendAsync(foreign);
        using var retried = await http.PostAsync("/topics/orders/groups/billing/retry", null);

        Assert.Equal(HttpStatusCode.MisdirectedRequest, refused.StatusCode);
        Assert.Equal(HttpStatusCode.OK, retried.StatusCode);
        await shop.WaitForHandledAsync(2);
        await WatchAsync(() => (int?)view["groups/orders/billing"]?["deadLetters"] == 0);
        Assert.Equal(2, view["database"]!["seats"]!.AsArray().Count);
        Assert.Contains("<html", await http.GetStringAsync(""), StringComparison.Ordinal);
        Assert.Equal(0, await command.TerminateAsync("INT"));

        async Task WatchAsync(Func<bool> isShown)
        {
            using var deadline = new CancellationTokenSource(GossipProcess.Deadline);
            while (!isShown())
            {
                if ((await stream.ReadLineAsync(deadline.Token))!.Split("data: ", 2)
                    is ["", var changes])
                {
                    foreach (var (key, value) in JsonNode.Parse(changes)!.AsObject())
                    {
                        view[key] = value?.DeepClone();
                    }
                }
            }
        }
    }

    [PostgresFact]
    public async Task It_follows_erasures_and_left_topics_and_never_tries_to_write()
    {
        await using var shop = new ViewedService(await server.CreateDatabaseAsync());
        await shop.StartWorkerAsync();
        await shop.PublishAsync("good-1", "bad-1");
        await shop.First.PublishAsync("news", "one");
        await shop.First.PublishAsync(
            "orders", "due", new PublishOptions { Delay = TimeSpan.FromHours(1) });
        using var warnings = new LoggedWarnings();
        await using var viewer = await ViewerNode.StartAsync(
            shop.Database, null, warnings, TimeProvider.System, default);
        var orders = viewer.GetTopic(new("orders"));
        Assert.Single(await viewer.DelayedMessages.ListAsync(orders, null, 10, default));
        await UntilAsync(() => viewer.Groups.Find("orders", "billing")?.DeadLetters == 1);

        await shop.First.EraseAsync("orders", "bad-1", force: true);
        await shop.First.LeaveTopicAsync("news", force: true);
        await UntilAsync(() => viewer.Groups.Find("orders", "billing")!.DeadLetters == 0);
        await UntilAsync(() => viewer.Find(new("news")) is null);
        await shop.First.PublishAsync("news", "two");
        await UntilAsync(() => viewer.Find(new("news")) is not null);

        await Cluster.UntilAsync(
            async () => (await viewer.ReadAsync(new TopicName("news"), 0, 10)).Length == 1,
            () => "The topic's new message is not shown.");
        Assert.Empty(viewer.Status().Problems);
        Assert.Empty(warnings.With("accept writes"));
        var store = (SharedStore)viewer.StoreFeatures.Database!;
        var refusal = await Assert.ThrowsAsync<StoreException>(() => store.AskAsync(
            session => session.Change("DELETE FROM consumer_groups"), default));
        Assert.Equal(StoreFault.ReadOnly, refusal.Fault);
    }

    [PostgresFact]
    public async Task Of_two_viewers_that_retry_one_dead_letter_only_one_sends_it_back()
    {
        await using var shop = new ViewedService(await server.CreateDatabaseAsync());
        await shop.StartWorkerAsync();
        await shop.PublishAsync("bad-1");
        await shop.WaitForGroupAsync(("deadLetters", 1), ("lag", 0));
        await using var one = await StartAsync(shop);
        await using var two = await StartAsync(shop);
        shop.Broken.Clear();

        var sentBack = await Task.WhenAll(TryRetryAsync(one), TryRetryAsync(two));

        Assert.Equal(1, sentBack.Sum());
        await shop.WaitForGroupAsync(("deadLetters", 0), ("lag", 0));
        Assert.Equal(["bad-1"], shop.Handled);

        static async Task<int> TryRetryAsync(GossipNode viewer)
        {
            try
            {
                return (await viewer.Groups.RetryDeadLettersAsync("orders", "billing")).SentBack;
            }
            catch (GossipException e) when (e.Code == GossipErrorCodes.DeadLetterUnknown)
            {
                return 0;
            }
        }
    }

    [PostgresFact]
    public async Task Retries_in_quick_succession_repeat_no_work_of_a_busy_instance()
    {
        await using var shop = new ViewedService(await server.CreateDatabaseAsync());
        await shop.StartWorkerAsync();
        await shop.PublishAsync("bad-1", "bad-2", "bad-3", "bad-4");
        await shop.WaitForGroupAsync(("deadLetters", 4), ("lag", 0));
        await using var viewer = await StartAsync(shop);
        var letters = await viewer.Groups.ReadDeadLettersAsync("orders", "billing").ToListAsync();
        shop.Broken.Clear();
        var published = 0;

        var retrying = RetryAllAsync();
        while (!retrying.IsCompleted || shop.Handled.Count(IsRetried) < letters.Count)
        {
            await shop.PublishAsync($"good-{published++}");
            await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System);
            Assert.False(retrying.IsFaulted, $"{retrying.Exception}");
        }

        await shop.WaitForHandledAsync(published + letters.Count);
        await shop.WaitForGroupAsync(("deadLetters", 0), ("lag", 0));
        Assert.Equal(shop.Handled.Distinct(), shop.Handled);

        static bool IsRetried(string order) => order.StartsWith("bad", StringComparison.Ordinal);

        async Task RetryAllAsync()
        {
            foreach (var letter in letters)
            {
                await viewer.Groups.RetryDeadLetterAsync("orders", "billing", letter.Id);
            }
        }
    }

    [PostgresFact]
    public async Task With_a_token_only_the_files_of_the_page_are_open()
    {
        await using var shop = new ViewedService(await server.CreateDatabaseAsync());
        await shop.StartWorkerAsync();
        var pipe = new Pipe();
        await using var output = new StreamWriter(pipe.Writer.AsStream()) { AutoFlush = true };
        using var lines = new StreamReader(pipe.Reader.AsStream());
        using var stop = new CancellationTokenSource(GossipProcess.Deadline);
        var serving = DashboardCommand.ServeAsync(
            new() { Connection = shop.Database, Secret = ViewerSettings.DrawSecret() },
            new(output, TextWriter.Null, isJson: true), TimeProvider.System, stop.Token);
        var printed = JsonNode.Parse((await lines.ReadLineAsync(stop.Token))!)!;
        using var http = new HttpClient { BaseAddress = new((string)printed["dashboard"]!) };

        Assert.Contains("<html", await http.GetStringAsync(""), StringComparison.Ordinal);
        Assert.NotEmpty(await http.GetStringAsync("app.js"));
        await ExpectAsync(HttpStatusCode.Unauthorized);
        http.DefaultRequestHeaders.Authorization = new("Bearer", ViewerSettings.DrawSecret());
        await ExpectAsync(HttpStatusCode.Unauthorized);
        http.DefaultRequestHeaders.Authorization = new("Bearer", (string)printed["token"]!);
        await ExpectAsync(HttpStatusCode.OK);
        await stop.CancelAsync();
        await serving;

        async Task ExpectAsync(HttpStatusCode expected)
        {
            using var topics = await http.GetAsync("/topics");
            using var pause = await http.PostAsync("/topics/orders/groups/billing/pause", null);
            using var feed =
                await http.GetAsync("stream", HttpCompletionOption.ResponseHeadersRead);
            Assert.All([topics, pause, feed], answer => Assert.Equal(expected, answer.StatusCode));
        }
    }

    private static Task<GossipNode> StartAsync(ViewedService shop) => ViewerNode.StartAsync(
        shop.Database, null, NullLoggerFactory.Instance, TimeProvider.System, default);

    private static Task UntilAsync(Func<bool> isShown) =>
        Cluster.UntilAsync(() => Task.FromResult(isShown()), () => "The viewer has not followed.");
}
