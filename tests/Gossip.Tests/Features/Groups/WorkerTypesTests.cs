using System.Text;
using System.Text.Json.Serialization;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.TestKit;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Groups;

/// <summary>Workers of one group whose handlers take different types of messages.</summary>
[Row("G23")]
[Slow]
public sealed class WorkerTypesTests
{
    private static readonly string[] Numbers = GroupRig.Numbers(0, 200);

    private readonly GroupRig _rig = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_worker_acknowledges_a_type_that_only_another_one_handles(
        bool isOneRegistration)
    {
        var types = isOneRegistration
            ? new MessageTypes().Add<Order>("order")
            : new MessageTypes().Add<Placed>("placed").Add<Canceled>("canceled");
        await using var cluster =
            await TestCluster.StartAsync(2, types, new() { Topics = ["news"] });
        var (a, b) = (cluster[0].Node, cluster[1].Node);
        await Cluster.CompareAsync(a, 1);
        var placing = await JoinAsync<Placed>(a);
        var canceling = await JoinAsync<Canceled>(b);
        await _rig.DividedAsync(a, 2);
        await PublishAsync(a);
        await GroupRig.UntilAsync(() => !_rig.Handled.IsEmpty, () => "both are idle");

        Assert.Contains(_rig.StatusOf(a)!.Problems, p => p.Contains("other message types"));
        Assert.Contains(_rig.StatusOf(b)!.Problems, p => p.Contains("other message types"));

        // Each service restarts with a handler for both types, while the other one keeps running.
        await placing.DisposeAsync();
        await JoinAsync<Order>(a);
        await canceling.DisposeAsync();
        await JoinAsync<Order>(b);
        await _rig.FinishedAsync(Numbers.Length, a, b);
        Assert.Equal(Numbers, _rig.Messages.Order());
    }

    [Fact]
    public async Task A_rolling_deployment_that_adds_a_type_finishes_and_loses_nothing()
    {
        await using var before = new Cluster(onDisk: false);
        await using var after = new Cluster(onDisk: false);
        before.Messages.Add<Placed>("placed");
        after.Messages.Add<Placed>("placed").Add<Canceled>("canceled");
        var old = await before.StartAsync("old", null);
        var next = await after.StartAsync("next", null, old);
        await Cluster.CompareAsync(next, 1);
        await JoinAsync<Order>(old, GroupRig.Options with { MaxAttempts = 1 });
        await JoinAsync<Order>(next);
        await _rig.DividedAsync(next, 2);
        await PublishAsync(next);
        await GroupRig.UntilAsync(() => _rig.Handled.Count >= 100, () => "the workers are idle");

        await before.StopAsync(old);
        await _rig.FinishedAsync(1, next);

        Assert.Equal(Numbers, _rig.Messages.Order());
        await _rig.UntilAsync(next, status => status is { DeadLetters: 0, Problems: [] });
    }

    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 1)]
    [Row("G51")]
    public async Task Unknown_types_are_skipped_on_request_but_an_unreadable_message_is_not(
        bool skips, long deadLetters)
    {
        using var logs = new LoggedWarnings();
        await using var cluster = new Cluster(onDisk: false) { Logs = logs };
        cluster.Messages.Add<Placed>("placed");
        var node = await cluster.StartAsync("a", null);
        await node.PublishAsync("news", Json("refunded", "{}"));
        await node.PublishAsync("news", "without a type");
        await node.PublishAsync("news", Json("placed", "not JSON"));
        await node.PublishAsync("news", new Placed("1"));

        await JoinAsync<Placed>(
            node, GroupRig.Options with { MaxAttempts = 2, SkipUnknownTypes = skips });
        await _rig.FinishedAsync(1, node);

        Assert.Equal(["1"], _rig.Messages);
        Assert.Equal(deadLetters, _rig.StatusOf(node)!.DeadLetters);
        Assert.Equal(skips ? 2 : 0, ConsumerGroupTests.Measure(node)["skipped"]);
        Assert.Equal(skips ? 0 : 2, logs.With("WithEventHandler").Length);

        static Payload Json(string type, string text) => new(
            Encoding.UTF8.GetBytes(text), [new("content-type", $"application/json; type={type}")]);
    }

    /// <summary>Publishes 100 messages of one type, and then 100 of the other.</summary>
    private static async Task PublishAsync(GossipNode node)
    {
        var orders = Numbers.Select(Order (number, index) =>
            index < 100 ? new Placed(number) : new Canceled(number));
        await node.PublishManyAsync("news", orders.ToArray());
    }

    private Task<ConsumerGroupWorker> JoinAsync<T>(
        GossipNode node, ConsumerGroupOptions? options = null)
        where T : Order => node.Groups.JoinAsync<T>(
            "news",
            "invoicing",
            (message, _) =>
            {
                _rig.Handled.Enqueue(($"{node.Did}", message.Value.Number));
                return Task.CompletedTask;
            },
            options ?? GroupRig.Options);

    [JsonDerivedType(typeof(Placed), "placed")]
    [JsonDerivedType(typeof(Canceled), "canceled")]
    internal abstract record Order(string Number);

    internal sealed record Placed(string Number) : Order(Number);

    internal sealed record Canceled(string Number) : Order(Number);
}
