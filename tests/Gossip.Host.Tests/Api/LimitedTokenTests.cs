using System.Net;
using System.Text.RegularExpressions;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Api;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Contracts;
using Gossip.Host.Server;
using Gossip.Tests;
using Microsoft.AspNetCore.Routing;

namespace Gossip.Host.Tests.Api;

/// <summary>Tokens that only look, and tokens that are limited to the topic news.</summary>
[Slow]
public sealed partial class LimitedTokenTests(LimitedTokenTests.Node node)
    : IClassFixture<LimitedTokenTests.Node>
{
    private const string Hidden = "salaries";

    private ApiRig Rig => node.Rig;

    /// <summary>Every route that needs a token, such as "GET /topics".</summary>
    private IEnumerable<string> Routes =>
        from route in Rig.Server.Endpoints.Cast<RouteEndpoint>()
        where Scopes.Of(route) != Scope.Open
        from method in route.Metadata.GetMetadata<HttpMethodMetadata>()!.HttpMethods
        select $"{method} {route.RoutePattern.RawText}";

    [Fact]
    public void Every_rule_belongs_to_a_route() =>
        Assert.Empty(TopicRouteRules.All.Keys.Except(Routes));

    [Fact]
    public void Every_route_of_a_topic_is_listed_or_closed_on_purpose()
    {
        const string topic = "/topics/{name}";
        string[] closed =
        [
            // These decide which nodes may use the topic.
            $"POST {topic}/invite", $"POST {topic}/revoke", $"POST {topic}/confirm",
            $"POST {topic}/appoint", $"POST {topic}/take-over", $"PUT {topic}/terms",

            // These make the node give up messages.
            $"DELETE {topic}", $"POST {topic}/purge", $"POST {topic}/accept-checkpoints",
            $"POST {topic}/latest/enable", $"POST {topic}/latest/snapshot",
            $"POST {topic}/withdrawn/discard", $"POST {topic}/erase",

            // This undoes the effect of a revocation.
            $"POST {topic}/withdrawn/republish",
        ];

        var ofTopics = Routes.Where(route => route.Contains("{name}", StringComparison.Ordinal));
        var listed = TopicRouteRules.All.Where(route => route.Value == TopicRule.InPath);
        Assert.Equal(ofTopics.Order(), listed.Select(route => route.Key).Concat(closed).Order());
    }

    [Fact]
    public async Task A_token_writes_batches_and_reads_withdrawn_messages_only_in_its_topic()
    {
        await using var rig = await ApiRig.StartAsync(new() { Tokens = node.File });
        var client = rig.Client(node.Limited);

        // The token names the public topic "unjoined", and not an owned one with that label.
        var owned = await rig.Node.Policies.CreateAsync("unjoined", new(), default);
        await rig.Node.OpenLatestAsync(owned.Name.Value);
        await rig.Node.OpenLatestAsync("news");
        await rig.Node.OpenLatestAsync(Hidden);

        foreach (var topic in new[] { "news", Hidden, "unjoined", $"news,{Hidden}", "*" })
        {
            using var line = new StringContent(
                $$"""{"headers":{"{{LatestHeaders.Key}}":"k"},"data":"1"}""");
            using var written = await client.PostAsync($"/topics/{topic}/latest/values", line);
            using var read = await client.GetAsync($"/topics/{topic}/withdrawn");

            var expected = topic == "news" ? HttpStatusCode.OK : HttpStatusCode.Forbidden;
            Assert.Equal((topic, expected, expected), (topic, written.StatusCode, read.StatusCode));
        }

        using var unresolved = await client.GetAsync("/topics/unjoined/withdrawn?public=true");
        Assert.Equal(HttpStatusCode.BadRequest, unresolved.StatusCode);
    }

    [Fact]
    public void Every_route_of_a_group_is_open_to_the_tokens_of_its_topic() => Assert.All(
        Routes.Where(route => route.Contains(GroupRoutes.One, StringComparison.Ordinal)),
        route => Assert.Equal(TopicRule.InPath, TopicRouteRules.All[route]));

    [Fact]
    public async Task No_route_reveals_or_changes_another_topic()
    {
        var client = Rig.Client(node.Limited);
        foreach (var route in Routes.Where(route => route != "GET /events"))
        {
            using var response = await SendAsync(client, route, Hidden);
            var isFiltered = TopicRouteRules.All.TryGetValue(route, out var rule)
                && rule is TopicRule.List or TopicRule.Metrics or TopicRule.ByRoute;
            var expected = isFiltered ? 200 : rule == TopicRule.OfEntry ? 404 : 403;

            Assert.Equal((route, expected), (route, (int)response.StatusCode));
            var type = response.Content.Headers.ContentType?.MediaType;
            if (isFiltered && type != "text/event-stream")
            {
                var text = await response.Content.ReadAsStringAsync();
                Assert.DoesNotContain(Hidden, text, StringComparison.Ordinal);
            }
        }
    }

    [Theory]
    [Row("G33")]
    [InlineData("/metrics")]
    [InlineData("/dashboard/stream")]
    public async Task Only_the_problems_of_its_topics_are_shown(string path)
    {
        using var source = Rig.Node.AddProblemSource(() =>
        [
            new("of-the-node", "It is off.", ""),
            new("of-another", "It is off.", "") { Topic = Hidden },
            new("of-its-own", "It is off.", "") { Topic = "news" },
        ]);
        var client = Rig.Client(node.Limited);
        using var reader = new StreamReader(await client.GetStreamAsync(path));

        var text = "";
        while (!text.Contains("of-its-own", StringComparison.Ordinal))
        {
            text += await reader.ReadLineAsync().WaitAsync(GossipProcess.Deadline)
                ?? throw new EndOfStreamException(text);
        }

        text += path == "/metrics" ? await reader.ReadToEndAsync() : "";
        text += await client.GetStringAsync("/readyz");
        Assert.DoesNotMatch("of-the-node|of-another", text);
    }

    [Theory]
    [InlineData("/topics")]
    [InlineData("/subscriptions")]
    [InlineData("/groups")]
    [InlineData("/metrics")]
    public async Task A_list_keeps_the_topics_of_the_token(string path)
    {
        var all = await Rig.Client(node.View).GetStringAsync(path);
        var own = await Rig.Client(node.Limited).GetStringAsync(path);

        Assert.Contains(Hidden, all, StringComparison.Ordinal);
        Assert.Contains("\"news\"", own, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Entries_and_dead_letters_are_found_only_in_the_topics_of_the_token()
    {
        var client = Rig.Client(node.Limited);
        foreach (var (topic, isOwn) in new[] { ("news", true), (Hidden, false) })
        {
            var entry = node.Entries[topic];
            var letters = new GroupId(TopicId.OfPublic(new(topic)), "g").DeadLetterTopic(false);
            await Rig.Node.JoinAsync(letters, default);
            string[] paths =
            [
                $"/entries/{entry}", $"/trace?topic=news&entry={entry}",
                $"/diagnosis?topic=news&entry={entry}",
                $"/topics/{Uri.EscapeDataString(letters.Name.Value)}/entries",
            ];
            foreach (var path in paths)
            {
                using var response = await client.GetAsync(path);
                Assert.Equal((path, isOwn), (path, response.IsSuccessStatusCode));
            }

            var order =
                await client.GetStringAsync($"/topics/news/causality?first={entry}&second={entry}");
            Assert.Contains(isOwn ? "\"same\"" : "\"unknown\"", order, StringComparison.Ordinal);
        }

        using var search = await client.GetAsync("/trace?topic=news&entry=a");
        Assert.Equal(HttpStatusCode.Forbidden, search.StatusCode);
    }

    [Fact]
    public async Task Events_of_other_topics_are_left_out()
    {
        using var events = new StreamReader(
            await Rig.Client(node.Limited).GetStreamAsync("/events"));
        await events.ReadLineAsync();

        await Rig.Node.PublishAsync(new TopicName(Hidden), "first"u8.ToArray(), default);
        await Rig.Node.PublishAsync(new TopicName("news"), "second"u8.ToArray(), default);

        string? line;
        do
        {
            line = await events.ReadLineAsync().WaitAsync(GossipProcess.Deadline);
        }
        while (!line!.StartsWith("data:", StringComparison.Ordinal));
        Assert.Contains("\"topic\":\"news\"", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_view_token_changes_and_creates_nothing_on_any_route()
    {
        var owned = (await Rig.Node.Policies.CreateAsync("plans", new(), default)).Name.Value;
        var client = Rig.Client(node.View);
        var before = await StateAsync();

        foreach (var route in Routes)
        {
            foreach (var topic in new[] { "news", owned, "unjoined" })
            {
                using var response = await SendAsync(client, route, topic);
                Assert.True(
                    route.Split(' ')[0] is "GET" or "HEAD"
                        || response.StatusCode == HttpStatusCode.Forbidden,
                    route);
            }
        }

        using var named = await client.GetAsync("/topics/news/stream?name=new");
        Assert.Equal(HttpStatusCode.Forbidden, named.StatusCode);
        using var key = await client.GetAsync($"/topics/{Uri.EscapeDataString(owned)}/keys/k");
        Assert.Equal(HttpStatusCode.Forbidden, key.StatusCode);
        Assert.Equal(before, await StateAsync());

        async Task<string[]> StateAsync() =>
        [
            .. (await Rig.Node.TopicsAsync(default)).Select(topic => topic.Name.Value).Order(),
            .. (await Rig.Node.AllSubscriptionsAsync(default))
                .Select(s => $"{s.Topic} {s.Name} {s.Position}").Order(),
            .. Rig.Node.Groups.List().Select(group => $"{group.Topic} {group.Name}").Order(),
        ];
    }

    [Theory]
    [InlineData("*")]
    [InlineData("")]
    [InlineData("news,")]
    public async Task A_token_is_not_created_for_an_invalid_topic(string topic)
    {
        var (code, _, _) = await InProcess.RunAsync(
            "token", "create", "--tokens", node.File, "--scope", "view", "--topic", topic);

        Assert.Equal(ExitCode.Usage, code);
        Assert.Null(AccessToken.Parse($"a view {new string('0', 64)} topics={topic}"));
    }

    private Task<HttpResponseMessage> SendAsync(HttpClient client, string route, string topic)
    {
        var (method, pattern) = (route.Split(' ')[0], route.Split(' ')[1]);
        var path = Parameter().Replace(pattern, parameter => parameter.Value switch
        {
            "{name}" => Uri.EscapeDataString(topic),
            "{id}" => node.Entries[Hidden],
            "{type}" => Actors.Entities.KeyValue.Name,
            _ => "g",
        });
        path += pattern switch { "/find" => "?q=text", "/search" => "?text=text", _ => "" };
        return client.SendAsync(
            new(new(method), path), HttpCompletionOption.ResponseHeadersRead);
    }

    [GeneratedRegex(@"\{[^}]+\}")]
    private static partial Regex Parameter();

    /// <summary>Two topics, each with an entry, a subscription and a consumer group.</summary>
    public sealed class Node : IAsyncLifetime
    {
        private readonly string _folder = Directory.CreateTempSubdirectory("gossip-").FullName;

        public string File => Path.Combine(_folder, "api.tokens");

        public string Limited { get; private set; } = "";

        public string View { get; private set; } = "";

        public Dictionary<string, string> Entries { get; } = [];

        internal ApiRig Rig { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            Limited = await CreateAsync("read,publish,admin", "--topic", "news,unjoined");
            View = await CreateAsync("view");
            Rig = await ApiRig.StartAsync(new() { Tokens = File });
            foreach (var topic in new[] { "news", Hidden })
            {
                var name = new TopicName(topic);
                await Rig.Node.JoinAsync(name, default);
                var receipt = await Rig.Node.PublishAsync(name, "text"u8.ToArray(), default);
                Entries[topic] = $"{receipt.Entry}";
                var subscription = await Rig.Node.SubscribeAsync(name, "g", "reader", default);
                await subscription.ResetAsync(0, default);
                await Rig.Node.Groups.ResetAsync(topic, "g", Actors.StartAt.Beginning, default);
            }

            // A group joins its dead-letter topic in the background, which a test would notice.
            foreach (var group in Rig.Node.Groups.List())
            {
                await Rig.Node.JoinAsync(new TopicName(group.DeadLetterTopic), default);
            }
        }

        public async Task DisposeAsync()
        {
            await Rig.DisposeAsync();
            Directory.Delete(_folder, recursive: true);
        }

        private async Task<string> CreateAsync(params string[] scope) => (await InProcess.RunAsync(
            ["token", "create", "--tokens", File, "--scope", .. scope])).Output.Trim();
    }
}
