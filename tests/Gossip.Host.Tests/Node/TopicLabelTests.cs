using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Contracts;
using Gossip.Host.Tests.Api;
using Gossip.Host.Tests.Upgrade;
using Gossip.Tests;

namespace Gossip.Host.Tests.Node;

/// <summary>The label of an owned topic never silently means the public topic of that name.
/// </summary>
[Slow]
public sealed class TopicLabelTests
{
    private static readonly TopicName Plans = new("plans");

    [Fact]
    public async Task Commands_resolve_a_label_that_only_one_topic_has()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var owned = await rig.Node.Policies.CreateAsync("plans", new(), default);

        var published = await RunAsync(rig, "publish", "plans", "--message", "secret");

        Assert.Equal(ExitCode.Done, published.Code);
        Assert.Single(await rig.Node.ReadAsync(owned.Name, 0, 9, default));
        Assert.Equal("secret\n", (await RunAsync(rig, "tail", "plans", "--no-follow")).Output);
        Assert.Equal(
            $"already joined topic '{owned.Name}'\n",
            (await RunAsync(rig, "topics", "join", "plans")).Output);
        Assert.Null(rig.Node.Find(Plans));
    }

    [Fact]
    public async Task After_leaving_a_topic_its_name_does_not_reach_the_other_topic_of_that_name()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var owned = await rig.Node.Policies.CreateAsync("plans", new(), default);
        await rig.Node.JoinPublicAsync(Plans);
        string[] leave = ["topics", "leave", "plans", "--force"];

        Assert.Equal(ExitCode.Done, (await RunAsync(rig, leave)).Code);
        Assert.Equal(ExitCode.Refused, (await RunAsync(rig, leave)).Code);
        await rig.Node.LeaveTopicAsync(owned.Name.Value, force: true);
        var (code, _, error) = await RunAsync(rig, "publish", "plans", "--message", "secret");

        Assert.Equal(ExitCode.Refused, code);
        Assert.Contains($"left the owned topic '{owned.Name}'", error, StringComparison.Ordinal);
        Assert.Null(rig.Node.Find(Plans));
    }

    [Fact]
    public async Task Commands_refuse_a_label_of_two_topics_and_print_the_full_names()
    {
        await using var rig = await ApiRig.StartAsync(new());
        string[] names =
        [
            (await rig.Node.Policies.CreateAsync("plans", new(), default)).Name.Value,
            (await JoinForeignAsync(rig.Node, "plans")).Name.Value,
        ];
        var both = string.Join(" or ", names.Order(StringComparer.Ordinal));
        string[][] commands =
        [
            ["publish", "plans", Path.Combine(AppContext.BaseDirectory, "gossip.deps.json")],
            ["tail", "plans", "--no-follow"],
            ["kv", "put", "plans", "k", "secret"],
            ["kv", "get", "plans", "k"],
            ["kv", "count", "plans", "k", "1"],
            ["kv", "members", "plans", "k", "--add", "secret"],
            ["topics", "join", "plans"],
            ["topics", "show", "plans"],
            ["topics", "policy", "plans"],
            ["subscription", "list", "plans"],
        ];

        foreach (var command in commands)
        {
            var (code, _, error) = await RunAsync(rig, command);

            Assert.Equal(ExitCode.Refused, code);
            Assert.Contains($"Use the full name: {both}.", error, StringComparison.Ordinal);
        }

        Assert.Null(rig.Node.Find(Plans));
    }

    [Fact]
    public async Task The_library_refuses_the_label_of_a_topic_that_another_node_owns()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var owned = await JoinForeignAsync(rig.Node, "plans");
        (string Code, Func<Task> Call)[] calls =
        [
            ("topic-ambiguous", () => rig.Node.JoinAsync(Plans, default)),
            ("topic-ambiguous", () => rig.Node.AttachAsync(Plans, "a", () => null!, default)),
            ("topic-ambiguous", () => rig.Node.AttachEntitiesAsync(Plans, new KeySet(), default)),
            ("topic-unknown", () => rig.Node.PublishAsync(Plans, "x"u8.ToArray(), default)),
            ("topic-unknown", () => rig.Node.ReadAsync(Plans, 0, 1, default)),
        ];

        foreach (var (code, call) in calls)
        {
            var refusal = await Assert.ThrowsAsync<GossipException>(call);

            Assert.Equal(code, refusal.Code);
            Assert.Contains(owned.Name.Value, refusal.Message, StringComparison.Ordinal);
        }

        Assert.Null(rig.Node.Find(Plans));
    }

    [Fact]
    public async Task A_name_without_a_value_is_an_unknown_topic()
    {
        await using var rig = await ApiRig.StartAsync(new());

        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => rig.Node.ReadAsync(default, 0, 1, default));

        Assert.Equal("topic-unknown", refusal.Code);
        Assert.Null(rig.Node.AmbiguityOf(default));
    }

    [Fact]
    public async Task A_public_topic_keeps_its_name_when_an_owned_one_has_that_label()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var owned = await JoinForeignAsync(rig.Node, "news");
        using var http = rig.Client();

        using var response = await http.PostAsync("/topics/news/entries", new StringContent("x"));
        var (code, output, error) = await RunAsync(rig, "tail", "news", "--no-follow");

        Assert.Contains(
            owned.Name.Value, Assert.Single(response.Headers.GetValues(ApiNames.WarningHeader)),
            StringComparison.Ordinal);
        Assert.Equal((ExitCode.Done, "x\n"), (code, output));
        Assert.Equal(
            "gossip: warning: 'news' means the public topic, which any node can read. For the "
            + $"owned topic with that label, use the full name: {owned.Name}\n",
            error);
        Assert.Empty(await rig.Node.ReadAsync(owned.Name, 0, 1, default));
    }

    [Fact]
    public async Task The_second_topic_of_a_name_is_added_with_a_warning()
    {
        await using var rig = await ApiRig.StartAsync(new());
        Assert.Empty((await RunAsync(rig, "topics", "create", "plans")).Error);

        var joined = await RunAsync(rig, "topics", "join", "plans", "--public");
        var created = await RunAsync(rig, "topics", "create", "news");

        Assert.Equal((ExitCode.Done, ExitCode.Done), (joined.Code, created.Code));
        Assert.NotNull(rig.Node.Find(Plans));
        Assert.Contains("'plans' means the public topic", joined.Error, StringComparison.Ordinal);
        Assert.Contains("'news' means the public topic", created.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Settings_with_a_label_join_no_public_topic_and_cause_a_warning()
    {
        var data = Directory.CreateTempSubdirectory("gossip-label-tests-");
        var options = new GossipOptions
        {
            Listen = null,
            DataDirectory = data.FullName,
            Topics = [new TopicName("news")],
        };
        using var log = new CapturedLog();
        await using (var node =
            await GossipNode.StartAsync(options, log, TimeProvider.System, default))
        {
            await node.Policies.CreateAsync("plans", new(), default);
            await node.Policies.CreateAsync("news", new(), default);
        }

        options = options with
        {
            Topics = [new TopicName("news"), Plans],
            Retention = new() { Protected = [Plans] },
        };
        await using (var node =
            await GossipNode.StartAsync(options, log, TimeProvider.System, default))
        {
            Assert.Null(node.Find(Plans));
            Assert.NotNull(node.Find(new("news")));
        }

        data.Delete(recursive: true);
        Assert.Single(log.LinesWith("Warning: The entry 'plans' in gossip.topics has no effect"));
        Assert.Equal(2, log.LinesWith("Warning: 'news' means the public topic").Length);
    }

    private static async Task<TopicRef> JoinForeignAsync(GossipNode node, string label)
    {
        using var stranger = P256Signer.Generate();
        var topic = TopicRef.Parse($"{label}@{stranger.Self}/{new string('a', 64)}");
        await node.JoinAsync(topic, default);
        return topic;
    }

    private static Task<(int Code, string Output, string Error)> RunAsync(
        ApiRig rig, params string[] arguments) =>
        InProcess.RunAsync([.. arguments, "--api", rig.Server.Address]);
}
