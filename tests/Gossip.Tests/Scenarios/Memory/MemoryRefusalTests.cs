using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Gossip.TestKit;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Tests.Memory;

/// <summary>The features that need a disk, and their output to memory topics.</summary>
[Row("G38")]
[Slow]
public sealed class MemoryRefusalTests
{
    private const string Topic = "memory:readings";

    private static readonly OutboxOptions Outbox = new()
    {
        Name = "orders",
        Tag = "order",
        Topic = Topic,
        ReadJournal = _ => throw new NotSupportedException(),
    };

    [Fact]
    public async Task A_node_refuses_them_without_joining_the_topic()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var delay = TimeSpan.FromHours(1);
        Func<Task>[] calls =
        [
            () => node.AttachAsync(Topic, "relay", () => new Relay()),
            () => node.AttachAsync(new TopicName(Topic), "relay", () => new Relay()),
            () => node.AttachEntitiesAsync(new(Topic), new KeyValue()),
            () => node.OpenLatestAsync<string>(Topic),
            () => node.PublishAsync(Topic, "late", new() { Delay = delay }),
            () => node.PublishAsync(Topic, "late", new() { DelayKey = "key" }),
            () => node.PublishBatchAsync(
                Topic, [OutgoingMessage.Of("now"), OutgoingMessage.Of("x") with { Delay = delay }]),
            () => node.CancelDelayedAsync(Topic, "id"),
            () => Task.FromResult(node.Serialize(Topic, OutgoingMessage.Of("row"))),
            () => Task.FromResult(GossipOutbox.Props(node, Outbox)),
            () => TopicActorTester.StartAsync(() => new Relay(), null, new() { Topic = Topic }),
        ];

        foreach (var call in calls)
        {
            AssertRefusal(await Assert.ThrowsAsync<GossipException>(call));
        }

        Assert.Null(node.Find(new(Topic)));
    }

    [Fact]
    public void A_host_refuses_them_when_they_are_registered()
    {
        var services = new ServiceCollection();
        var gossip = services.AddGossip(new GossipOptions());
        Action[] calls =
        [
            () => gossip.WithTopicActor<Relay>(Topic),
            () => gossip.WithTopicActor<Relay>("memory:fleet@hub", "relay", new()),
            () => gossip.WithReplicatedEntity<KeyValue>(Topic),
            () => gossip.AddLatest<string>(Topic),
            () => services.AddGossipLatest<string>(Topic),
            () => gossip.WithOutbox(Outbox),
            () => FailurePolicy.DeadLetter(Topic),
        ];

        Assert.All(calls, call => AssertRefusal(Assert.Throws<GossipException>(call)));
    }

    [Fact]
    public void Settings_that_promise_to_keep_messages_are_invalid()
    {
        var options = new GossipOptions
        {
            LatestTopics = [new(Topic)],
            Retention = new() { Protected = [new(Topic)] },
        };

        Assert.Equal(
            ["latest-topics: The memory topic ", "retention.protected: The memory topic "],
            options.Refusals().Select(refusal => refusal.Split('\'')[0]));
        Assert.DoesNotContain(options.Refusals(), refusal => refusal.EndsWith('.'));
    }

    [Fact]
    public async Task An_actor_that_replays_does_not_repeat_its_output_to_a_memory_topic()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        Assert.Equal(["first"], await RelayAsync(node, "first"));
        await cluster.StopAsync(node);

        node = await cluster.StartAsync("a", null);

        Assert.Equal(["second"], await RelayAsync(node, "second"));
    }

    private static void AssertRefusal(GossipException refused)
    {
        Assert.Equal(GossipErrorCodes.TopicInMemory, refused.Code);
        Assert.Contains("Use a topic without", refused.Message, StringComparison.Ordinal);
    }

    private static async Task<List<string>> RelayAsync(GossipNode node, string message)
    {
        await node.AttachAsync("orders", "relay", () => new Relay());
        await node.WaitForActorAsync("relay", await node.PublishAsync("orders", message));
        return await node
            .SubscribeAsync<string>(Topic, new() { Start = StartAt.Beginning, StopAtEnd = true })
            .Select(relayed => relayed.Value).ToListAsync();
    }

    /// <summary>It saves no snapshot, so each start replays its whole topic.</summary>
    private sealed class Relay : TopicActor<string>
    {
        protected override Task OnMessageAsync(string message, CancellationToken stop)
        {
            PublishMessage(Topic, message);
            return Task.CompletedTask;
        }
    }
}
