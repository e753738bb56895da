using System.Net.ServerSentEvents;
using System.Text.Json;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Api;
using Gossip.AspNetCore.Contracts;
using Gossip.AspNetCore.Tests.Api;
using Gossip.Host.Server;
using Gossip.Host.Tests.Api;
using Gossip.Samples.Actors;
using Gossip.Tests;

namespace Gossip.Host.Tests.Dashboard;

/// <summary>What an open dashboard is told, and what it costs the node.</summary>
[Slow]
public sealed class StreamTests : IDisposable
{
    private readonly string _folder =
        Directory.CreateTempSubdirectory("gossip-stream-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_browser_is_told_what_is_new_different_or_gone()
    {
        var (older, newer) = (new DashboardView(), new DashboardView());
        older.Set("same", new AccessShape(true, false));
        older.Set("gone", new AccessShape(true, false));
        older.Set("\"other\"", new MomentShape(1, 1));
        newer.Set("same", new AccessShape(true, false));
        newer.Set("\"other\"", new MomentShape(2, 1));

        using var changes = JsonDocument.Parse(newer.ChangesSince(older));
        Assert.Equal(["\"other\"", "gone"],
            changes.RootElement.EnumerateObject().Select(change => change.Name));
        Assert.Equal(
            "{\"time\":2,\"uptime\":1}",
            changes.RootElement.GetProperty("\"other\"").GetRawText());
        Assert.Equal(JsonValueKind.Null, changes.RootElement.GetProperty("gone").ValueKind);
        Assert.Equal("{}", newer.ChangesSince(newer));
    }

    [Fact]
    [Row("G8")]
    public async Task All_browsers_share_one_look_at_the_node()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var feed = new DashboardFeed(rig.Node, new StoppedClock());
        await using var one = feed.ReadAsync(default).GetAsyncEnumerator();
        await using var other = feed.ReadAsync(default).GetAsyncEnumerator();
        Assert.True(await one.MoveNextAsync());
        Assert.True(await other.MoveNextAsync());
        Assert.Same(one.Current, other.Current);
    }

    [Theory]
    [InlineData(0, 1000)]
    [InlineData(50, 1000)]
    [InlineData(200, 4000)]
    [InlineData(60_000, 10_000)]
    public void The_longer_a_look_takes_the_longer_is_the_pause(int look, int pause) =>
        Assert.Equal(
            TimeSpan.FromMilliseconds(pause),
            DashboardFeed.PauseAfter(TimeSpan.FromMilliseconds(look)));

    /// <summary>The page reads these names: a change here needs one there.</summary>
    [Fact]
    [Row("G8")]
    [Quick]
    public async Task A_stream_begins_with_everything_and_goes_on_with_what_changes()
    {
        await using var rig = await ApiRig.StartAsync(new());
        await using var events = await EventsAsync(rig.Client());
        Assert.Equal("{\"publish\":true,\"admin\":true}", (await NextAsync(events)).GetRawText());
        var first = await NextAsync(events);
        Assert.Equal(
            ["now", "node", "topics/news"],
            first.EnumerateObject().Select(value => value.Name).Where(name => !Limit(name)));
        Assert.Equal(
            "time uptime", Fields(first.GetProperty("now")));
        Assert.Equal(
            "did network store cluster version notReady partitions twins faults",
            Fields(first.GetProperty("node")));
        Assert.Equal(
            "name root entries bytes logs newest position peers compared lags blocked lost "
                + "closures scope joinCommand id condition delivered limits inMemory",
            Fields(first.GetProperty("topics/news")));

        await rig.Node.PublishAsync(new("news"), "hello"u8.ToArray(), default);
        var later = await NextAsync(events);
        while (!later.TryGetProperty("topics/news", out _))
        {
            later = await NextAsync(events);
        }

        Assert.Equal(1, later.GetProperty("topics/news").GetProperty("position").GetInt64());
        Assert.Equal(
            "topic position author time payloads text", Fields(later.GetProperty("entries/1")));
        Assert.Equal("hello", later.GetProperty("entries/1").GetProperty("text").GetString());
        Assert.False(later.TryGetProperty("limits/Connections", out _));

        static bool Limit(string name) => name.StartsWith("limits/", StringComparison.Ordinal);
    }

    [Fact]
    [Row("G8")]
    public async Task A_stream_ends_when_its_token_is_revoked()
    {
        var (path, tokens) = ApiRig.Tokens(_folder);
        await using var rig = await ApiRig.StartAsync(new() { Tokens = path });
        await using var events = await EventsAsync(rig.Client(tokens["read"]));
        Assert.Equal("{\"publish\":false,\"admin\":false}", (await NextAsync(events)).GetRawText());
        new TokenFile(path).Remove("read");
        var last = "";
        while (await events.MoveNextAsync())
        {
            last = events.Current.EventType;
        }

        Assert.Equal("error", last);
    }

    [Fact]
    [Row("G8")]
    public async Task A_token_that_is_limited_to_topics_is_told_only_about_these()
    {
        var (path, _) = ApiRig.Tokens(_folder);
        var token = AccessToken.Draw();
        new TokenFile(path).Add(
            new("team", Scope.View, AccessToken.HashOf(token)) { Topics = ["news"] });
        await using var rig = await ApiRig.StartAsync(new() { Tokens = path });
        foreach (var topic in new[] { "news", "hidden" })
        {
            await rig.Node.PublishAsync(topic, $"in {topic}");
            await rig.Node.AttachAsync(new(topic), "taster", () => new Taster(), default);
            await (await rig.Node.SubscribeAsync(new TopicName(topic), "mail"))
                .AcknowledgeAsync(1, default);
        }

        await using var events = await EventsAsync(rig.Client(token));
        await NextAsync(events);
        var first = await NextAsync(events);

        Assert.Matches(
            "^now topics/news actors/news/taster subscriptions/news mail entries/[12]$",
            Fields(first));
        Assert.DoesNotContain("hidden", first.GetRawText(), StringComparison.Ordinal);
    }

    [Fact]
    public void Events_are_kept_up_to_a_number_and_entries_are_none_of_them()
    {
        var recent = new RecentEvents(TimeProvider.System);
        var peer = Example.Log.Author;
        recent.Add(new NodeEvent.Created(new("news"), new(Example.Log, 1), EntryId.None, 1));
        recent.Add(new NodeEvent.Exchanged(new($"{peer}", true, "equal", 0, 0, 0.1)));
        for (var i = 0; i < 60; i++)
        {
            recent.Add(new NodeEvent.PeerAdded(peer, "here:1"));
        }

        var view = new DashboardView();
        recent.AddTo(view);
        using var all = JsonDocument.Parse(view.ChangesSince(null));
        var names = all.RootElement.EnumerateObject().Select(value => value.Name).ToArray();
        Assert.Equal(51, names.Length);
        Assert.Equal(("events/11", $"rounds/{peer}"), (names[0], names[^1]));
    }

    private static string Fields(JsonElement value) =>
        string.Join(' ', value.EnumerateObject().Select(field => field.Name));

    private static async Task<IAsyncEnumerator<SseItem<string>>> EventsAsync(HttpClient client) =>
        SseParser.Create(await client.GetStreamAsync("/dashboard/stream"))
            .EnumerateAsync().GetAsyncEnumerator();

    private static async Task<JsonElement> NextAsync(IAsyncEnumerator<SseItem<string>> events)
    {
        Assert.True(await events.MoveNextAsync().AsTask().WaitAsync(GossipProcess.Deadline));
        using var data = JsonDocument.Parse(events.Current.Data);
        return data.RootElement.Clone();
    }

    /// <summary>A clock whose pauses never end: a feed looks once.</summary>
    private sealed class StoppedClock : TimeProvider
    {
        public override ITimer CreateTimer(
            TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(
                callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }
}
