using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using static Gossip.Tests.Seats.Instances;

namespace Gossip.Tests.Seats;

/// <summary>
/// The instances of these tests have no connection to each other, so only the database can tell
/// them what the others have committed.
/// </summary>
[Row("G47")]
[Slow]
public sealed class SeatCatchUpTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private static readonly PublishOptions WithKey = new() { PartitionKey = "customer" };

    [StoreFact]
    public async Task Awaited_publishes_of_a_key_through_alternating_instances_keep_their_order()
    {
        await using var shop = await CreateAsync(server);
        var nodes = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => shop.StartAsync(Apart)));

        for (var number = 1; number <= 30; number++)
        {
            await nodes[number % 3].PublishAsync(Topic, new Order(number), WithKey);
        }

        Assert.Equal(30, await CountAsync(nodes[0]));
        Assert.Equal(Enumerable.Range(1, 30), await ReadAsync(nodes[0], 30));
        Assert.Equal(Enumerable.Range(1, 30), await ReadAsync(await shop.StartAsync(Apart), 30));
    }

    [StoreFact]
    public async Task Calls_that_are_not_awaited_keep_their_order_behind_one_that_catches_up()
    {
        await using var shop = await CreateAsync(server);
        var (one, other) = (await shop.StartAsync(Apart), await shop.StartAsync(Apart));
        await other.PublishAsync(Topic, new Order(1), WithKey);
        await one.PublishAsync(Topic, new Order(2), WithKey);

        await Task.WhenAll(Enumerable.Range(3, 98).Select(number =>
            other.PublishAsync(Topic, new Order(number), number % 3 == 0 ? WithKey : null)));

        Assert.Equal(Enumerable.Range(1, 100), await ReadAsync(other, 100));
    }

    [StoreFact]
    public async Task A_later_write_of_a_value_wins_although_its_instance_has_a_slower_clock()
    {
        await using var shop = await CreateAsync(server);
        var ahead = new ShiftedClock { Shift = TimeSpan.FromMinutes(5) };
        var one = await shop.StartAsync(Apart, time: ahead);
        var other = await shop.StartAsync(Apart);
        var first = await one.OpenLatestAsync<Order>("prices");
        var second = await other.OpenLatestAsync<Order>("prices");
        await second.WaitForCatchUpAsync();

        await first.PutAsync("tea", new(1));
        await second.PutAsync("tea", new(2));
        await first.PutAsync("coffee", new(3));

        Assert.Equal(new(2), (await first.GetAsync("tea"))?.Value);
    }

    [StoreFact, Row("G54")]
    public async Task A_new_instance_answers_with_the_values_and_entities_of_another()
    {
        await using var shop = await CreateAsync(server);

        Assert.Equal<(int?, int)>((null, 1), await VisitAsync(1));
        Assert.Equal<(int?, int)>((1, 3), await VisitAsync(2));

        async Task<(int? Price, int Visits)> VisitAsync(int number)
        {
            var node = await shop.StartAsync(Apart);
            var prices = await node.OpenLatestAsync<Order>("prices");
            var counters = await node.AttachEntitiesAsync(new("counts"), new KeyCounter());
            var counted = counters.AskAsync<Actors.Entities.Counter>("visits", (long)number);
            var price = await prices.GetAsync("tea");
            await prices.PutAsync("tea", new(number));
            return (price?.Value.Number, (int)(await counted).Sum);
        }
    }

    [StoreFact]
    public async Task A_message_that_another_instance_has_canceled_is_not_published()
    {
        await using var shop = await CreateAsync(server);
        var (one, other) = (await shop.StartAsync(Apart), await shop.StartAsync(Apart));
        var hour = TimeSpan.FromHours(1);
        await one.PublishAsync(Topic, new Order(1), new() { Delay = hour, MessageId = "1" });
        await one.PublishAsync(Topic, new Order(2), new() { Delay = hour * 1.1 });
        Assert.True(await other.CancelDelayedAsync(Topic, "1"));
        await one.DisposeAsync();
        await other.PublishAsync(Topic, new Order(3), new() { Delay = hour, MessageId = "3" });
        var copy = await shop.StartAsync(Apart);
        await copy.DisposeAsync();
        Assert.True(await other.CancelDelayedAsync(Topic, "3"));

        var late = await shop.StartAsync(Apart, time: new ShiftedClock { Shift = 2 * hour });

        Assert.Equal([2], await ReadAsync(late, 1));
    }

    [StoreFact]
    public async Task An_instance_has_what_a_running_one_has_committed_when_it_is_ready()
    {
        await using var shop = await CreateAsync(server);
        var (stays, restarts) = (await shop.StartAsync(Apart), await shop.StartAsync(Apart));
        await restarts.PublishAsync(Topic, new Order(0));
        await restarts.DisposeAsync();
        await PublishEachAsync(stays, 1, 40);

        var next = await shop.StartAsync(
            options => Apart(options) with { Sizes = new() { PageEntriesMax = 7 } });
        await Cluster.UntilAsync(async () => (await next.CheckAsync()).IsEmpty, () => "not ready");

        Assert.Equal(41, await CountAsync(next));
    }

    [StoreFact]
    public async Task A_worker_continues_from_the_progress_that_another_instance_has_stored()
    {
        await using var shop = await CreateAsync(server);
        var (one, other) = (await shop.StartAsync(Apart), await shop.StartAsync(Apart));
        await other.JoinAsync(new(Topic));
        await other.WaitForCatchUpAsync(Topic);
        await one.PublishManyAsync(Topic, [new Order(1), new Order(2)]);
        await HandleAllAsync(one);
        await other.PublishAsync(Topic, new Order(3), WithKey);

        Assert.Equal([3], await HandleAllAsync(other));
    }

    [StoreFact]
    public async Task Entries_that_another_instance_has_deleted_are_not_waited_for()
    {
        await using var shop = await CreateAsync(server);
        var (one, other) = (await shop.StartAsync(Apart), await shop.StartAsync(Apart));
        await other.PublishAsync(Topic, new Order(1));
        await other.WaitForCatchUpAsync(Topic);
        await PublishEachAsync(one, 2, 3);

        await one.PurgeTopicAsync(Topic, force: true);
        await PublishEachAsync(one, 4, 5);
        await other.PublishAsync(Topic, new Order(6), WithKey);

        Assert.Equal([4, 5, 6], await ReadAsync(other, 3));
    }

    [StoreFact]
    public async Task An_erased_message_arrives_without_its_content()
    {
        await using var shop = await CreateAsync(server);
        var (one, other) = (await shop.StartAsync(Apart), await shop.StartAsync(Apart));
        await one.JoinAsync(new(Topic));
        var secret = await one.PublishAsync(new TopicName(Topic), new Order(0));
        await other.PublishAsync(Topic, new Order(1), WithKey);

        await one.EraseAsync(secret.Entry);
        await other.PublishAsync(Topic, new Order(2), WithKey);

        Assert.Equal(2, await CountAsync(other));
    }

    [StoreFact]
    public async Task A_topic_with_the_scope_of_a_region_is_read_only_from_seats_in_that_region()
    {
        await using var shop = await CreateAsync(server);
        var (berlin, boston, paris) =
            (await StartInAsync("eu"), await StartInAsync("us"), await StartInAsync("eu"));

        await berlin.PublishAsync(Topic, new Order(1), WithKey);
        await boston.PublishAsync(Topic, new Order(2), WithKey);
        await paris.PublishAsync(Topic, new Order(3), WithKey);

        Assert.Equal([2], await ReadAsync(boston, 1));
        Assert.Equal([1, 3], await ReadAsync(paris, 2));

        Task<GossipNode> StartInAsync(string region) => shop.StartAsync(options =>
            Apart(options) with { Region = region, DefaultTopicScope = TopicScope.Region });
    }

    private static async Task PublishEachAsync(GossipNode node, int first, int last)
    {
        for (var number = first; number <= last; number++)
        {
            await node.PublishAsync(Topic, new Order(number), WithKey);
        }
    }

    private static GossipOptions Apart(GossipOptions options) =>
        options with { Listen = null, DatabaseLink = false };

    private static async Task<List<int>> HandleAllAsync(GossipNode node)
    {
        var handled = new ConcurrentQueue<int>();
        await using var worker = await node.Groups.JoinAsync<Order>(Topic, "mail", (message, _) =>
        {
            handled.Enqueue(message.Value.Number);
            return Task.CompletedTask;
        });
        await node.Groups.WaitUntilIdleAsync(Topic, "mail");
        return [.. handled];
    }
}
