using Gossip.Actors;
using Gossip.TestKit;

namespace Gossip.Tests.Kit;

[Row("G21")]
[Slow]
public sealed class TestClusterTests
{
    private static readonly Recorder.Get Get = new();
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(100);

    [Fact]
    public async Task A_restarted_node_keeps_its_identity_state_and_events_and_catches_up()
    {
        Outside saving = new(), replaying = new();
        await using var cluster = await TestCluster.StartAsync(2, Recorder.Types);
        var (node, did) = (cluster[0], cluster[0].Node.Did);
        await node.AttachAsync("notes", "saving", () => new Recorder(saving));
        await node.AttachAsync("notes", "replaying", () => new Recorder(replaying, 1, false));
        await cluster[1].PublishAsync("notes", new Note("a"));
        await cluster.WaitForConvergenceAsync();
        await node.AskAsync<string>("replaying", new Note("event"));

        await node.StopAsync();
        var receipt = await cluster[1].PublishAsync("notes", new Note("b"));
        await cluster.WaitForConvergenceAsync();
        await node.StartAsync();
        await node.WaitForActorAsync("saving", receipt);
        await node.WaitForActorAsync("replaying", receipt);

        Assert.Equal(did, node.Node.Did);
        Assert.Equal("a b", await node.AskAsync<string>("saving", Get));
        Assert.Equal([("a", false), ("b", false)], saving.Texts);
        Assert.Equal("a event b", await node.AskAsync<string>("replaying", Get));
        Assert.Equal([("a", false), ("a", true), ("b", false)], replaying.Texts);
    }

    [Fact]
    public async Task Convergence_includes_what_actors_publish()
    {
        var options = new TestClusterOptions { Topics = ["notes", "out"] };
        await using var cluster = await TestCluster.StartAsync(2, Recorder.Types, options);
        var outside = new Outside();
        await cluster[0].AttachAsync("notes", "relay", () => new Recorder(new()));
        await cluster[1].AttachAsync("out", "end", () => new Recorder(outside));

        await cluster[1].PublishManyAsync("notes", [new Note("notes>notes>out>a")]);
        await cluster.WaitForConvergenceAsync();

        Assert.Equal([("a", false)], outside.Texts);
        Assert.Equal("a", (await cluster[0].SubscribeAsync<Note>("out").FirstAsync()).Value.Text);
    }

    [Fact]
    public async Task A_timeout_says_which_node_or_actor_lags()
    {
        var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var outside = new Outside { OnNote = _ => entered.TrySetResult() ? release.Task : Done };
        await using var cluster = await TestCluster.StartAsync(2, Recorder.Types);
        await cluster.AttachAsync("notes", "slow", () => new Recorder(outside));
        cluster.Partition(0);
        var receipt = await cluster[0].PublishAsync("notes", new Note("a"));
        await entered.Task.WaitAsync(cluster.Timeout);

        var usual = cluster.Timeout;
        cluster.Timeout = Short;
        const string Slow = "The actor 'slow' on node 0 is running at position 0 of 1";
        const string Cut = "A partition separates it from node 0.";
        await ExpectTimeoutAsync(
            cluster.WaitForConvergenceAsync(),
            $"after 0.1 s. Node 1 lacks 1 of 1 messages of topic 'notes'. {Cut} {Slow}");
        await ExpectTimeoutAsync(
            cluster[0].WaitForActorAsync("slow", receipt), $"is not handled. {Slow}");
        await ExpectTimeoutAsync(
            cluster[1].WaitForActorAsync("slow", receipt),
            $"Node 1 has not received the message {receipt.Id} of topic 'notes'. {Cut}");
        await ExpectTimeoutAsync(
            cluster[0].AskAsync<string>("slow", Get), $"no reply to Get. {Slow}");

        cluster.Timeout = usual;
        release.SetResult();
        cluster.Heal();
        await cluster.WaitForActorAsync("slow", receipt);
        Assert.Equal(2, outside.Calls.Count);
    }

    [Fact]
    public async Task Mistakes_in_a_test_are_reported()
    {
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => TestCluster.StartAsync(0));
        await Assert.ThrowsAsync<GossipException>(() => TestCluster.StartAsync(
            1, options: new() { ConfigureNode = (_, options) => options with { Network = "" } }));
        await using var cluster = await TestCluster.StartAsync(1);
        var node = cluster[0];
        await AttachAsync();

        Assert.Throws<ArgumentException>(() => cluster.Partition(0));
        Assert.Throws<ArgumentException>(() => cluster.Partition(1));
        Assert.Throws<ArgumentException>(() => cluster.Partition());
        Assert.Throws<ArgumentException>(() => node.GetActor("other"));
        Assert.Throws<ArgumentOutOfRangeException>(() => cluster.Timeout = TimeSpan.Zero);
        await Assert.ThrowsAsync<InvalidOperationException>(AttachAsync);
        await Assert.ThrowsAsync<InvalidOperationException>(() => node.StartAsync());
        await node.StopAsync();
        await Assert.ThrowsAsync<InvalidOperationException>(() => node.PublishAsync("notes", "a"));
        await Assert.ThrowsAsync<InvalidOperationException>(
            () => cluster.WaitForConvergenceAsync());

        Task AttachAsync() => node.AttachAsync("notes", "one", () => new Recorder(new()));
    }

    private static Task Done => Task.CompletedTask;

    private static async Task ExpectTimeoutAsync(Task wait, string text) => Assert.Contains(
        text, (await Assert.ThrowsAsync<TimeoutException>(() => wait)).Message,
        StringComparison.Ordinal);
}
