using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Nodes;

[Row("G42")]
[Slow]
public sealed class InterruptedJoinTests
{
    private const string Topic = "late";

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task A_first_publish_ends_when_the_node_stops_during_its_join()
    {
        await using var store = new StalledStore();
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("node", null, store);
        var publish = node.PublishAsync(Topic, "first");
        await store.IsLoading.Task.WaitAsync(Deadline);

        await cluster.StopAsync(node);

        var error = await Assert.ThrowsAsync<GossipException>(() => publish.WaitAsync(Deadline));
        Assert.Equal(GossipErrorCodes.Stopped, error.Code);
    }

    [Fact]
    [Row("G56")]
    public async Task A_join_continues_after_the_first_load_of_its_topic_has_failed()
    {
        await using var store = new FailingOnceStore();
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("node", null, store);

        await node.PublishAsync(Topic, "first").WaitAsync(Deadline);

        var stored = node.SubscribeAsync<string>(Topic, new() { StopAtEnd = true });
        Assert.Equal(["first"], await stored.Select(message => message.Value).ToListAsync());
        Assert.Equal(2, store.Loads);
    }

    private sealed class FailingOnceStore() : DelegatingStore(new MemoryStore())
    {
        public int Loads { get; private set; }

        public override Task<TopicRecord> LoadAsync(
            TopicRef topic, long generation, CancellationToken stop) =>
            topic.Name.Value == Topic && ++Loads == 1
                ? throw new StoreException(StoreFault.Io, "The connection was lost.")
                : base.LoadAsync(topic, generation, stop);
    }

    /// <summary>Never finishes loading the topic of the test.</summary>
    private sealed class StalledStore() : DelegatingStore(new MemoryStore())
    {
        public TaskCompletionSource IsLoading { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override Task<TopicRecord> LoadAsync(
            TopicRef topic, long generation, CancellationToken stop)
        {
            if (topic.Name.Value != Topic)
            {
                return base.LoadAsync(topic, generation, stop);
            }

            IsLoading.TrySetResult();
            return new TaskCompletionSource<TopicRecord>().Task.WaitAsync(stop);
        }
    }
}
