using Gossip.Actors;
using Gossip.Tests.Groups;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Fitness;

/// <summary>
/// When nodes may conclude that nobody has a topic. The timeout and the pause between two dials are
/// an hour, so only answers can end a wait.
/// </summary>
[Row("G27")]
[Slow]
public sealed class NewClusterTests : IAsyncLifetime
{
    private const string AnyPort = "127.0.0.1:0";
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    private readonly Cluster _cluster = new()
    {
        Tune = (_, o) => o with
        {
            Times = o.Times with
            {
                CatchUpTimeout = Hour,
                HandshakeTimeout = Deadline,
                RedialMin = Hour,
                RedialMax = Hour,
            },
        },
    };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Nodes_that_list_each_other_are_ready_when_all_have_answered()
    {
        string[] addresses = [Ports.FindAddress(), Ports.FindAddress(), Ports.FindAddress()];
        List<GossipNode> nodes = [];
        foreach (var own in addresses)
        {
            nodes.Add(await StartAsync($"node-{nodes.Count}", own, [.. addresses.Except([own])]));
        }

        foreach (var node in nodes)
        {
            Assert.True(await node.WaitForCatchUpAsync().WaitAsync(Deadline));
            Assert.Empty(await node.CheckAsync());
        }
    }

    [Fact]
    public async Task Owners_that_are_new_do_not_wait_for_each_other()
    {
        // Both stay new until the third node starts.
        var late = Ports.FindAddress();
        var first = await StartAsync("first", AnyPort, late);
        var second = await StartAsync("second", AnyPort, late, first.Address!);
        await ShareTopicAsync(first, second);
        await ShareTopicAsync(second, first);

        await StartAsync("late", late, first.Address!, second.Address!);

        Assert.True(await first.WaitForCatchUpAsync().WaitAsync(Deadline));
        Assert.True(await second.WaitForCatchUpAsync().WaitAsync(Deadline));
    }

    [Fact]
    public async Task A_node_need_not_wait_for_a_topic_that_its_only_member_lacks()
    {
        var seed = await StartSeedAsync();

        var node = await StartAsync("new", Ports.FindAddress(), seed.Address!);

        Assert.True(await node.WaitForCatchUpAsync().WaitAsync(Deadline));
    }

    [Fact]
    public async Task A_replacement_waits_for_a_member_that_only_its_seed_knows()
    {
        var seed = await StartSeedAsync();
        var holder = await StartAsync("holder", AnyPort, seed.Address!);
        await Cluster.PublishAsync(holder, "old");
        await UntilConnectedAsync(seed);

        var node = await StartAsync("new", Ports.FindAddress(), seed.Address!);
        await AssertWaitsAfterAnswerAsync(node);
        holder.Discover(node.Address!);

        Assert.True(await node.WaitForCatchUpAsync().WaitAsync(Deadline));
        Assert.Equal(["old"], await Cluster.ReadAllAsync(node));
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("localhost")]
    public async Task An_address_that_leads_to_the_node_itself_is_no_answer(string host)
    {
        var seed = await StartSeedAsync();
        var port = Ports.Find(1)[0];

        var node = await StartAsync("new", $"127.0.0.1:{port}", seed.Address!, $"{host}:{port}");

        await GroupRig.UntilAsync(
            () => node.Peers() is [{ State: "connected" }], () => "it still dials itself");
        await AssertWaitsAfterAnswerAsync(node);
    }

    [Fact]
    public async Task A_name_that_the_peer_does_not_advertise_may_stand_for_further_members()
    {
        var seed = await StartSeedAsync();
        var name = seed.Address!.Replace("127.0.0.1", "localhost", StringComparison.Ordinal);

        var node = await StartAsync("new", Ports.FindAddress(), name);

        await AssertWaitsAfterAnswerAsync(node);
    }

    [Fact]
    public async Task A_listed_member_is_waited_for()
    {
        var seed = await StartSeedAsync();

        var node = await _cluster.StartAsync(
            "new",
            o => o with
            {
                Listen = Ports.FindAddress(),
                Members = [seed.Did, Protocol.Some.Author(1)],
            },
            seed);

        await AssertWaitsAfterAnswerAsync(node);
    }

    private static async Task ShareTopicAsync(GossipNode owner, GossipNode reader)
    {
        var topic = await owner.Policies.CreateAsync("plans", new(), default);
        await owner.Policies.InviteAsync(topic.Name, reader.Did, new(), default);
        await reader.JoinAsync(topic, default);
    }

    private static Task UntilConnectedAsync(GossipNode node) => GroupRig.UntilAsync(
        () => node.Peers().Any(peer => peer.State == "connected"), () => "no peer has connected");

    /// <summary>
    /// The node joins the topic that the seed has. When it has caught up on that one, the seed has
    /// also answered that it lacks the other topic.
    /// </summary>
    private static async Task AssertWaitsAfterAnswerAsync(GossipNode node)
    {
        Assert.True(await node.WaitForCatchUpAsync("seeds-own").WaitAsync(Deadline));
        Assert.Contains("'news': it is waiting", Assert.Single(await node.CheckAsync()));
    }

    /// <summary>Starts an established node that lacks the topic of the others.</summary>
    private async Task<GossipNode> StartSeedAsync()
    {
        var seed = await _cluster.StartAsync("seed", o => o with { Topics = [] });
        Assert.True(await seed.WaitForCatchUpAsync("seeds-own").WaitAsync(Deadline));
        return seed;
    }

    private Task<GossipNode> StartAsync(string name, string listen, params string[] bootstrap) =>
        _cluster.StartAsync(name, o => o with { Listen = listen, Bootstrap = bootstrap });
}
