using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using Microsoft.Extensions.Configuration;

namespace Gossip.Tests.Nodes;

/// <summary>Which topics a node joins if its option <c>Topics</c> has the pattern.</summary>
[Row("G27")]
[Slow]
public sealed class MemberTopicsTests : IAsyncLifetime, IDisposable
{
    private const string Sales = "sales";

    private readonly LoggedWarnings _warnings = new();

    private Cluster Nodes => field ??= new(new MemoryNetwork(), onDisk: false) { Logs = _warnings };

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Nodes.DisposeAsync().AsTask();

    public void Dispose() => _warnings.Dispose();

    [Fact]
    [Quick]
    public async Task A_topic_that_a_member_joins_just_before_its_stop_survives()
    {
        var old = await Nodes.StartAsync("old", Member);
        var next = await Nodes.StartAsync("next", Following, old);
        await Cluster.CompareAsync(old, peers: 1);
        await old.PublishAsync(Sales, "sold");
        await old.PublishAsync(Sales, "later", new() { Delay = TimeSpan.FromDays(1) });

        await Nodes.StopAsync(old);

        Assert.Empty(_warnings.With("They are lost"));
        Assert.Single(await next.ReadAsync(new(Sales), 0, 9, default));
        Assert.Single(await next.DelayedMessages.ListAsync(new(Sales), null, 9, default));
    }

    [Fact]
    public async Task Only_the_durable_public_topics_of_members_are_joined_within_their_scopes()
    {
        var stranger = await Nodes.StartAsync("stranger", o => o with { Topics = [new("theirs")] });
        var member = await Nodes.StartAsync("member", options => Member(options) with
        {
            Topics = [new("memory:live"), new("inner"), new("both"), new("local"), new(Sales)],
            TopicScopes = [new("inner", TopicScope.Cluster), new("both", TopicScope.Cluster)],
        });
        var node = await Nodes.StartAsync(
            "node",
            options => Following(options) with
            {
                Region = "north",
                TopicScopes = [new("both", TopicScope.Cluster), new("local", TopicScope.Region)],
            },
            stranger, member);
        await UntilJoinedAsync(node, Sales);

        await member.JoinAsync(new("written-last"));

        await UntilJoinedAsync(node, "written-last");
        Assert.Equal(
            ["both", Sales, "written-last"],
            (await node.TopicsAsync(default)).Select(topic => topic.Name.Value).Order());
    }

    [Fact]
    public async Task A_topic_that_was_left_is_not_joined_again()
    {
        var first = await Nodes.StartAsync("first", o => Member(o) with { Topics = [new(Sales)] });
        var node = await Nodes.StartAsync("node", Following, first);
        await UntilJoinedAsync(node, Sales);
        await node.LeaveTopicAsync(Sales, force: true);

        var second = await Nodes.StartAsync("second", Member, node);
        await UntilJoinedAsync(node, Cluster.Topic.Value);
        await second.JoinAsync(new(Sales));
        await second.JoinAsync(new("written-last"));

        await UntilJoinedAsync(node, "written-last");
        Assert.Null(node.Find(new(Sales)));
    }

    [Fact]
    public async Task The_pattern_is_valid_only_in_the_list_of_topics()
    {
        var bound = new ConfigurationBuilder()
            .AddInMemoryCollection([new("Topics:0", "*"), new("LatestTopics:0", "*")])
            .Build().Get<GossipOptions>()!;
        var node = await Nodes.StartAsync("node", Following);

        Assert.Equal([TopicRef.AllOfMembers], bound.Topics);
        Assert.StartsWith(
            "latest-topics: ", Assert.Single(bound.Refusals()), StringComparison.Ordinal);
        await Assert.ThrowsAsync<ArgumentException>(() => node.JoinAsync(TopicRef.AllOfMembers));
    }

    private static Task UntilJoinedAsync(GossipNode node, string topic) => Cluster.UntilAsync(
        () => Task.FromResult(node.Find(new(topic)) is not null
            && node.ConnectedPeersOf(topic).Count > 0),
        () => $"The node does not share '{topic}'.");

    private GossipOptions Member(GossipOptions options) => options with
    {
        MemberSecretFile = Nodes.DirectoryOf("secret"),
        Times = options.Times with { StopTimeout = TimeSpan.FromMinutes(10) },
    };

    private GossipOptions Following(GossipOptions options) => options with
    {
        MemberSecretFile = Nodes.DirectoryOf("secret"),
        Topics = [TopicRef.AllOfMembers],
    };
}
