using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Gossip.Actors;
using Gossip.Actors.Node.Lifecycle;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.TestKit;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Groups;

/// <summary>The key that the copies of a message share, and the ids derived from it.</summary>
[Row("G24")]
[Slow]
public sealed class IdempotencyKeyTests
{
    private static readonly PublishOptions Order = new() { MessageId = "order-17" };

    private readonly GroupRig _rig = new("orders", "billing");
    private readonly ConcurrentQueue<Message<string>> _handled = new();

    [Fact]
    public void The_key_never_changes_because_applications_store_it()
    {
        var payload = new Payload(
            "paid"u8.ToArray(),
            [new("subject", "a.b"), new("traceparent", "any"), new("message-id", "order-17")]);

        Assert.Equal(
            "c1eba00b566d4943268d99531cc7cf1c",
            IdempotencyKeys.SharedBy(TopicId.OfPublic(new("orders")), payload));
    }

    [Fact]
    [Row("G54")]
    public void An_occurrence_keeps_its_key_in_a_retry_of_its_dead_letter_but_is_no_copy_there()
    {
        var topic = TopicId.OfPublic(new("jobs"));
        var first = new Payload(
            "a"u8.ToArray(),
            [new("partition-key", "job"), new("message-id", "job@2027-01-02T03:00:00Z")]);
        var retry = RepublishedMessage.Of(
            first with { Data = "b"u8.ToArray() }, "1:0", new(topic, "billing"));

        Assert.Equal(
            IdempotencyKeys.SharedBy(topic, first), IdempotencyKeys.SharedBy(topic, retry));
        Assert.Null(OccurrenceId.Of(retry));
    }

    [Fact]
    public async Task Only_messages_with_one_topic_message_id_and_content_share_a_key()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        await node.PublishAsync("news", "paid", Order);
        await node.PublishAsync("news", "paid", new PublishOptions { MessageId = "order-18" });
        await node.PublishAsync("news", "refunded", WithIdHeader("order-17"));
        await node.PublishManyAsync("news", ["paid", "paid"]);
        await node.PublishAsync("other", "paid", Order);

        var messages = await node.SubscribeAsync<string>("news").Take(5).ToListAsync();
        messages.Add(await node.SubscribeAsync<string>("other").FirstAsync());

        Assert.Distinct(messages.Select(message => message.IdempotencyKey));
        Assert.Equal(messages[4].Id, messages[4].IdempotencyKey);
        Assert.Equal("7", new Message<string>("") { Id = "7" }.IdempotencyKey);
        Assert.Equal("k", new Message<string>("") { IdempotencyKey = "k" }.IdempotencyKey);
    }

    [Fact]
    public async Task Both_sides_of_a_partition_see_one_key_and_readers_get_one_result()
    {
        await using var cluster =
            await TestCluster.StartAsync(2, null, new() { Topics = ["orders", "news"] });
        var (a, b) = (cluster[0].Node, cluster[1].Node);
        await Cluster.CompareAsync(a, 1);
        await Cluster.CompareAsync(b, 1);
        cluster.Partition(0);
        await a.PublishAsync("orders", "paid", Order);
        await b.PublishAsync("orders", "paid", Order);
        await BillAsync(a, 1);
        await BillAsync(b, 2);
        cluster.Heal();
        await Cluster.ConvergeAsync(2, a, b);
        await a.PublishAsync("news", "end");

        Assert.Distinct(_handled.Select(message => message.Id));
        Assert.Single(_handled.DistinctBy(message => message.IdempotencyKey));
        Assert.Equal(["invoice", "end"], await MessageIdTests.ReadToEndAsync(a));
    }

    [Fact]
    public async Task The_result_for_a_strangers_message_does_not_hide_that_for_a_members()
    {
        await using var cluster = new Cluster(onDisk: false);
        var stranger = await cluster.StartAsync("stranger", null);
        var member = await cluster.StartAsync(
            "member", o => o with { Members = [Protocol.Some.Author(1)] }, stranger);
        await member.JoinAsync(new TopicName("orders"));
        await stranger.PublishAsync("orders", "paid", Order with { Acks = Acks.Peers(1) });
        await member.PublishAsync("orders", "paid", Order);

        await BillAsync(member, 2);

        Assert.Equal(["invoice", "invoice"], await Cluster.ReadAllAsync(member));
    }

    [Fact]
    public async Task An_id_that_is_used_again_after_its_window_gets_a_result_of_its_own()
    {
        var clock = new ShiftedClock();
        await using var cluster = new Cluster { Time = _ => clock };
        var node = await cluster.StartAsync("a", null);
        await node.PublishAsync("orders", "paid", Order);
        await cluster.StopAsync(node);
        clock.Shift = TimeSpan.FromHours(25);
        node = await cluster.StartAsync("a", null);
        await node.PublishAsync("orders", "paid", Order);

        await BillAsync(node, 2);

        Assert.Equal(["invoice", "invoice"], await Cluster.ReadAllAsync(node));
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(13, false)]
    [InlineData(25, false)]
    [InlineData(2, true)]
    [InlineData(25, true)]
    public async Task A_recent_result_does_not_hide_that_for_a_reused_id(
        int hoursOfLag, bool isFirstInputDeleted)
    {
        var clock = new ShiftedClock();
        await using var cluster = new Cluster { Time = _ => clock };
        var node = await cluster.StartAsync("a", null);
        await node.PublishAsync("orders", "paid", Order);
        await cluster.StopAsync(node);
        clock.Shift = TimeSpan.FromHours(hoursOfLag);
        node = await cluster.StartAsync("a", null);
        await BillAsync(node, 1);
        await _rig.FinishedAsync(0, node);
        if (isFirstInputDeleted)
        {
            await node.PurgeTopicAsync("orders", force: true);
        }

        await cluster.StopAsync(node);
        clock.Shift = TimeSpan.FromHours(25);
        node = await cluster.StartAsync("a", null);
        var expired = clock.GetUtcNow() - node.Options.Retention.MessageIdWindow;
        await CoreOf(node).Messaging.Ids.Store!.ExpireIdsAsync(
            expired.ToUnixTimeMilliseconds(), default);
        await node.PublishAsync("orders", "paid", Order);

        await BillAsync(node, 2);

        await node.PublishAsync("news", "end");
        Assert.Equal(["invoice", "invoice", "end"], await MessageIdTests.ReadToEndAsync(node));
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(0, 13)]
    [InlineData(13, 25)]
    public async Task A_second_run_finds_the_result_of_the_first_at_any_age_of_the_input(
        int firstHour, int secondHour)
    {
        var clock = new ShiftedClock();
        await using var cluster = new Cluster { Time = _ => clock };
        var node = await cluster.StartAsync("a", null);
        await node.PublishAsync("orders", "paid", Order);
        foreach (var hour in new[] { firstHour, secondHour })
        {
            await cluster.StopAsync(node);
            clock.Shift = TimeSpan.FromHours(hour);
            node = await cluster.StartAsync("a", null);
            var runs = _handled.Count;
            if (runs > 0)
            {
                await node.Groups.ResetAsync("orders", "billing", StartAt.Beginning);
            }

            await BillAsync(node, runs + 1);
            await _rig.FinishedAsync(0, node);
        }

        Assert.Equal(["invoice"], await Cluster.ReadAllAsync(node));
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_node")]
    private static extern ref NodeCore CoreOf(GossipNode node);

    private static PublishOptions WithIdHeader(string id) =>
        new() { Headers = new Dictionary<string, string> { ["message-id"] = id } };

    /// <summary>Runs a worker until so many messages have been handled in all.</summary>
    private async Task BillAsync(GossipNode node, int total)
    {
        await node.Groups.JoinAsync<string>("orders", "billing", HandleAsync, GroupRig.Options);
        await _rig.UntilAsync(node, _ => _handled.Count >= total);

        async Task HandleAsync(Message<string> message, CancellationToken token)
        {
            await node.PublishAsync("news", "invoice", cancellationToken: token);
            _handled.Enqueue(message);
        }
    }
}
