using System.Reflection;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Deletion;
using Gossip.Actors.Storage;
using Gossip.Tests.Latest;
using Gossip.Tests.Nodes;
using static Gossip.Tests.Holds.HoldRig;

namespace Gossip.Tests.Holds;

/// <summary>What retention spares for groups, subscriptions and topic actors.</summary>
[Row("G57")]
[Slow]
public sealed class ConsumerHoldTests : IAsyncLifetime
{
    private static readonly TopicName Topic = new(Orders);

    private readonly ShiftedClock _clock = new();

    private Cluster Nodes => field ??= new() { Time = _ => _clock };

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Nodes.DisposeAsync().AsTask();

    [Fact]
    public async Task Telemetry_that_fills_the_quota_takes_no_order_from_a_group_that_is_behind()
    {
        const string All = "01234567890123456789";
        var node = await StartAsync(Eager with { BytesMax = 40_000 });
        await RunGroupAsync(node, "billing");
        await PublishAsync(node, All);

        await PublishAsync(node, new('t', 60), "telemetry");
        await Cluster.UntilAsync(
            async () => (await ReadAsync(node, "telemetry")).Length < 20, () => "Nothing went.");

        List<char> handled = [];
        await RunGroupAsync(node, "billing", handled: handled);
        Assert.Equal(All.Order(), handled.Order());
    }

    [Fact]
    public async Task A_group_of_another_member_holds_old_messages_until_it_is_deleted()
    {
        var shop = await StartAsync(Brief);
        var billing = await StartAsync(Eager, "billing", shop);
        await RunGroupAsync(billing, "billing");
        await Cluster.UntilAsync(
            async () => await shop.Groups.FindAsync(Orders, "billing") is not null, () => "group");

        await PublishAsync(shop, "123");

        var problem = await UntilHeldAsync(shop, "group/billing");
        Assert.EndsWith("run: gossip group delete orders billing", problem.Remedy);
        Assert.Equal((Orders, "123"), (problem.Topic, await ReadAsync(shop)));
        await shop.Groups.DeleteAsync(Orders, "billing");
        await UntilStoredAsync(shop, "");
        await UntilReleasedAsync(shop);
    }

    [Fact]
    public async Task A_subscription_holds_exactly_what_it_has_not_acknowledged_also_for_weeks()
    {
        var node = await StartAsync(Brief);
        var ledger = await node.SubscribeAsync(Topic, "ledger");
        var positions = await PublishAsync(node, "12345");

        await ledger.AcknowledgeAsync(positions[1]);
        await UntilStoredAsync(node, "345");
        await PassDaysAsync(node, 8);

        await UntilHeldAsync(node, "subscription/ledger");
        Assert.Equal("345", await ReadAsync(node));
        await node.UnsubscribeAsync(Topic, "ledger");
        await UntilStoredAsync(node, "");
    }

    [Fact]
    public async Task A_full_topic_refuses_publishes_but_not_the_output_of_a_handler()
    {
        var node = await StartAsync(Small);
        var ledger = await node.SubscribeAsync(Topic, "ledger");
        await PublishAsync(node, "123");

        var refusal = await FillAsync(node);

        Assert.EndsWith("gossip subscription remove orders ledger", refusal.Message);
        await UntilHeldAsync(node, "subscription/ledger", "topic-full");
        await using var worker = await node.Groups.JoinAsync<string>(
            "carts", "checkout", (cart, stop) => node.PublishAsync(Orders, cart.Value, null, stop));
        await PublishAsync(node, "7", "carts");
        await node.Groups.WaitUntilIdleAsync("carts", "checkout");
        var stored = await ReadAsync(node);
        Assert.Matches("^1239+7$", stored);

        await ledger.AcknowledgeAsync(stored.Length);
        await UntilReleasedAsync(node);
        await PublishAsync(node, "8");
    }

    [Fact]
    public async Task A_consumer_holds_against_a_quota_for_a_week_in_which_the_node_has_run()
    {
        var node = await StartAsync(Small);
        await RunGroupAsync(node, "billing");
        await PublishAsync(node, "1");
        await FillAsync(node);
        await PassDaysAsync(node, 4);
        await Nodes.StopAsync(node);
        _clock.Skip(TimeSpan.FromDays(30));

        node = await StartAsync(Small);
        await UntilHeldAsync(node, "group/billing", "topic-full");
        await PassDaysAsync(node, 2);
        Assert.StartsWith("1", await ReadAsync(node));

        await PassDaysAsync(node, 1);
        await UntilReleasedAsync(node);
        await Cluster.UntilAsync(async () => (await ReadAsync(node))[0] == '9', () => "It stays.");
    }

    [Fact]
    public async Task A_group_that_an_earlier_limit_has_overtaken_stops_nothing_until_it_returns()
    {
        var node = await StartAsync(Eager);
        await RunGroupAsync(node, "abandoned");
        await PublishAsync(node, "12");
        await node.PurgeTopicAsync(Orders, force: true);
        await PublishAsync(node, "12345678");
        await Nodes.StopAsync(node);

        node = await StartAsync(Small);

        await UntilStoredAsync(node, "5678");
        await RunGroupAsync(node, "abandoned");
        await FillAsync(node);
    }

    [Fact]
    public async Task A_limit_for_the_single_topic_still_drops_unread_messages()
    {
        var limits = Brief with { Topics = [new(Orders) { Keep = Brief.Keep }] };
        var node = await StartAsync(limits);
        await StartAsync(Eager, "copy", node);
        await node.SubscribeAsync(Topic, "ledger");

        await PublishAsync(node, "123");

        await UntilStoredAsync(node, "");
    }

    [Fact]
    public async Task The_group_of_a_shared_MQTT_subscription_holds_nothing()
    {
        var node = await StartAsync(Brief);
        await RunGroupAsync(node, $"mqtt-share-{new string('a', 32)}");

        await PublishAsync(node, "123");

        await UntilStoredAsync(node, "");
    }

    [Fact]
    public async Task Compaction_spares_the_writes_that_a_subscription_has_not_read()
    {
        var node = await StartAsync(Eager);
        var values = await node.OpenLatestAsync<string>(Orders);
        var audit = await node.SubscribeAsync(Topic, "audit");
        var (read, unread) = (await values.PutAsync("a", "1"), await values.PutAsync("a", "2"));
        await values.PutAsync("a", "3");
        await audit.AcknowledgeAsync(read.Position.Position);

        await values.SnapshotAsync();

        await LatestNodes.UntilDeletedAsync(node, read);
        Assert.True(await LatestNodes.HoldsAsync(node, unread));
        Assert.Empty(node.Problems.Read());
        await node.UnsubscribeAsync(Topic, "audit");
        await LatestNodes.UntilDeletedAsync(node, unread);
    }

    [Fact]
    public async Task A_topic_actor_that_is_behind_misses_nothing()
    {
        var (node, gate) = (await StartAsync(Brief), new TaskCompletionSource());
        List<long> positions = [];
        await node.AttachAsync(Orders, "count", () => new Waiter(gate.Task, positions));

        var published = await PublishAsync(node, "123");

        await UntilHeldAsync(node, "actor/count");
        gate.SetResult();
        await UntilStoredAsync(node, "");
        Assert.Equal(published, positions);
    }

    [Fact]
    public async Task A_subscription_holds_the_blocks_of_an_applications_own_store()
    {
        await using var inner = new MemoryStore(new SegmentLength(4));
        var store = DispatchProxy.Create<IEntryStore, PlainStore>();
        ((PlainStore)store).Inner = inner;
        var node = await Nodes.StartAsync(
            "own", options => options with { Retention = Small, Topics = [Topic] }, store);
        var ledger = await node.SubscribeAsync(Topic, "ledger");
        await PublishAsync(node, "1234");
        await ledger.AcknowledgeAsync(4);

        await FillAsync(node);

        Assert.Matches("^49+$", await ReadAsync(node));
    }

    [Fact]
    public async Task The_last_message_of_a_log_is_deleted_each_time_without_a_new_log()
    {
        var node = await StartAsync(Brief);

        foreach (var digits in new[] { "12", "3" })
        {
            await PublishAsync(node, digits);
            await UntilStoredAsync(node, "");
        }

        var topic = (await node.TopicsAsync()).Single(status => status.Name == Topic);
        Assert.Single(topic.Rows);
    }

    private Task<GossipNode> StartAsync(
        GossipRetentionOptions retention, string name = "shop", params GossipNode[] peers) =>
        Nodes.StartAsync(name, o => o with { Retention = retention, Topics = [Topic] }, peers);

    /// <summary>Lets each day pass while the node runs, and waits until it has counted that.
    /// </summary>
    private async Task PassDaysAsync(GossipNode node, int days)
    {
        for (var day = 0; day < days; day++)
        {
            await SweepAsync();
            _clock.Skip(TimeSpan.FromHours(24.5));
        }

        await SweepAsync();

        // The second deletion in another topic proves that a whole sweep has passed.
        async Task SweepAsync()
        {
            for (var sweep = 0; sweep < 3; sweep++)
            {
                await PublishAsync(node, "100000", "control");
                await Cluster.UntilAsync(
                    async () => !(await ReadAsync(node, "control")).Contains('1'), () => "sweep");
            }
        }
    }

    /// <summary>Hides the features of a built-in store.</summary>
    public class PlainStore : DispatchProxy
    {
        public IEntryStore? Inner { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.Invoke(Inner, args);
    }

    private sealed class Waiter(Task gate, List<long> positions) : TopicActor
    {
        protected override async Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop)
        {
            await gate.WaitAsync(stop);
            positions.AddRange(entry.Payloads.Select(_ => entry.Position));
        }
    }
}
