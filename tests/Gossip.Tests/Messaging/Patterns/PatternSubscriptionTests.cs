using Akka.Streams;
using Akka.Streams.Dsl;
using Gossip.Actors;
using Gossip.Tests.Groups;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Patterns;

/// <summary>Subscriptions to patterns, on real nodes.</summary>
[Row("G29")]
[Slow]
public sealed class PatternSubscriptionTests : IAsyncLifetime, IDisposable
{
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(2));
    private readonly LoggedWarnings _log = new();
    private GossipNode _hub = null!;

    private Cluster Nodes => field ??= new() { Logs = _log };

    public async Task InitializeAsync() => _hub = await Nodes.StartAsync("hub", null);

    public async Task DisposeAsync() => await Nodes.DisposeAsync();

    public void Dispose() => _deadline.Dispose();

    [Fact]
    public async Task Mistakes_are_reported_even_if_no_topic_matches()
    {
        string[] invalid =
        [
            "site/*", "*", "site/*@", "site/*@*", "site/*@nobody", $"*/x@{_hub.Did}",
            $"s p*@{_hub.Did}", $"{_hub.Sites()},", $"{_hub.Sites()},news", $"{_hub.Sites()}/00",
        ];
        Assert.All(invalid, text => Assert.Throws<ArgumentException>(() => Read(pattern: text)));
        await Assert.ThrowsAsync<ArgumentException>(
            () => NextAsync(Read(new() { Start = StartAt.After("a cursor") })));
        await Assert.ThrowsAsync<GossipException>(() => NextAsync(Read(new() { Name = "" })));
        await Assert.ThrowsAsync<GossipException>(
            async () => await _hub.SubscribeAsync<Sale>(_hub.Sites(), _deadline.Token).AnyAsync());
    }

    [Fact]
    [Quick]
    public async Task Only_the_named_owners_match_and_overlapping_patterns_deliver_once()
    {
        var other = await Nodes.StartAsync("other", null, _hub);
        await other.ShareAsync(await other.CreateTopicAsync("site/b", "b"), _hub);
        var own = await _hub.CreateTopicAsync("site/a", "a");
        await _hub.CreateTopicAsync("sites", "another label");
        await _hub.PublishAsync("site/public", "no owner");

        await using var both = Read(pattern: $"{_hub.Sites()}, {other.Sites()},{own}");
        Assert.Equal(["a", "b"], (await NextAsync(both, 2)).Order());
        await using var one = Read();
        Assert.Equal(["a"], await NextAsync(one));
        Assert.Equal(own, one.Current.Topic);
        foreach (var pattern in new[] { _hub.Sites(), FleetTopics.AllSites })
        {
            var matches = _hub.TopicsMatching(_hub.PatternOf(pattern)!.Matches).Initial;
            Assert.Equal(own, Assert.Single(matches).Name.Value);
        }

        await _hub.PublishAsync(own, "last");
        Assert.Equal(["last"], await NextAsync(both));
        Assert.Equal(["last"], await NextAsync(one));
    }

    [Fact]
    public async Task A_backlog_does_not_delay_another_topic_and_keeps_its_order()
    {
        var backlog = GroupRig.Numbers(0, 20_000);
        await _hub.CreateTopicAsync("site/busy", backlog);
        await using var reader = Read();
        var read = await NextAsync(reader);
        await _hub.CreateTopicAsync("site/quiet", "urgent");

        // At this pace, the backlog would outlast the deadline.
        while (read[^1] != "urgent")
        {
            await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System);
            read.AddRange(await NextAsync(reader));
        }

        read.AddRange(await NextAsync(reader, backlog.Length + 1 - read.Count));
        Assert.Equal(backlog, read.Where(text => text != "urgent"));
    }

    [Fact]
    public async Task The_start_does_not_apply_to_topics_that_are_joined_later()
    {
        var options = new SubscribeOptions { Name = "ledger", Start = StartAt.Last(1) };
        var first = await _hub.CreateTopicAsync("site/a", "skipped", "a1");
        await using (var reader = Read(options))
        {
            Assert.Equal(["a1"], await NextAsync(reader));
            await _hub.CreateTopicAsync("site/b", "b1", "b2");
            Assert.Equal(["b1", "b2"], await NextAsync(reader, 2));
        }

        await _hub.CreateTopicAsync("site/c", "c1", "c2");
        await _hub.PublishAsync(first, "a2");
        await Nodes.StopAsync(_hub);
        _hub = await Nodes.StartAsync("hub", null);

        await using var resumed = Read(options);
        Assert.Equal(["a2", "c1", "c2"], (await NextAsync(resumed, 3)).Order());
    }

    [Fact]
    public async Task A_failing_topic_is_reported_and_resumes_where_it_was_while_others_go_on()
    {
        Nodes.Messages.Add<Sale>("sale");
        var bad = await _hub.CreateTopicAsync("site/bad");
        await _hub.PublishManyAsync<object>(bad, [new Sale(1), "unreadable", new Sale(3)]);
        var repaired = new TaskCompletionSource();
        var options = new SubscribeOptions
        {
            OnSkipped = (_, _) =>
                repaired.Task.IsCompleted ? repaired.Task : throw new IOException("Out of order."),
        };
        await using var reader =
            _hub.SubscribeAsync<Sale>(_hub.Sites(), options).GetAsyncEnumerator(_deadline.Token);
        Assert.Equal([new(1)], await NextAsync(reader));
        var next = NextAsync(reader);
        await GroupRig.UntilAsync(() => _hub.ConsumerFault() is not null, () => "healthy");
        Assert.Contains(bad, _hub.ConsumerFault());

        await _hub.PublishAsync(await _hub.CreateTopicAsync("site/good"), new Sale(2));
        Assert.Equal([new(2)], await next);
        repaired.SetResult();

        Assert.Equal([new(3)], await NextAsync(reader));
        await GroupRig.UntilAsync(() => _hub.ConsumerFault() is null, () => "degraded");
        Assert.NotEmpty(_log.With("Out of order."));
    }

    [Fact]
    public async Task A_topic_that_waits_at_an_unreadable_message_stops_no_other()
    {
        Nodes.Messages.Add<Sale>("sale").Add<Refund>("refund");
        var bad = await _hub.CreateTopicAsync("site/bad");
        await _hub.PublishAsync(bad, new Refund(1));
        await using var older = new Cluster(onDisk: false);
        older.Messages.Add<Sale>("sale");
        var node = await older.StartAsync("older", null, _hub);
        await _hub.ShareAsync(bad, node);
        var next = FirstAsync(new() { Name = "ledger" });
        await GroupRig.UntilAsync(() => node.ConsumerFault() is not null, () => "healthy");
        await Assert.ThrowsAsync<UnreadableMessageException>(
            () => FirstAsync(new() { OnUnreadable = UnreadableAction.Throw }));

        var good = await _hub.CreateTopicAsync("site/good");
        await _hub.ShareAsync(good, node);
        await _hub.PublishAsync(good, new Sale(2));

        Assert.Equal(new(2), (await next).Value);

        async Task<Message<Sale>> FirstAsync(SubscribeOptions options) =>
            await node.SubscribeAsync<Sale>(_hub.Sites(), options).FirstAsync(_deadline.Token);
    }

    [Fact]
    public async Task A_topic_can_be_left_and_joined_again_and_the_loop_ends_with_the_node()
    {
        var owner = await Nodes.StartAsync("owner", null, _hub);
        var topic = await owner.CreateTopicAsync("site/a", "one", "two");
        await owner.ShareAsync(topic, _hub);
        await using var reader = Read(new() { Name = "ledger" }, owner.Sites());
        Assert.True(await reader.MoveNextAsync());

        await _hub.LeaveTopicAsync(topic, force: true);
        await reader.Current.AcknowledgeAsync();
        await _hub.JoinAsync(owner.GetTopic(new(topic)));

        Assert.Equal(["one", "two"], await NextAsync(reader, 2));
        Assert.Empty(_log.With("keeps trying"));
        await Nodes.StopAsync(_hub);
        Assert.False(await reader.MoveNextAsync());
    }

    [Fact]
    public async Task A_stream_acknowledges_in_every_topic()
    {
        foreach (var site in GroupRig.Numbers(0, 10))
        {
            await _hub.CreateTopicAsync($"site/{site}", "one", "two");
        }

        await GossipSource.Committable<string>(_hub, _hub.Sites(), "ledger").Take(20).Grouped(20)
            .SelectMany(all => all)
            .RunWith(GossipSink.Acknowledge<string>(), _hub.System.Materializer());

        Assert.Equal(10, (await _hub.AllSubscriptionsAsync()).Count(status => status.Lag == 0));
    }

    private static async Task<List<T>> NextAsync<T>(
        IAsyncEnumerator<Message<T>> reader, int count = 1)
        where T : notnull
    {
        var values = new List<T>();
        while (values.Count < count && await reader.MoveNextAsync())
        {
            values.Add(reader.Current.Value);
            await reader.Current.AcknowledgeAsync();
        }

        return values;
    }

    private IAsyncEnumerator<Message<string>> Read(
        SubscribeOptions? options = null, string? pattern = null) => _hub
        .SubscribeAsync<string>(pattern ?? _hub.Sites(), options)
        .GetAsyncEnumerator(_deadline.Token);

    private sealed record Sale(int Number);

    private sealed record Refund(int Number);
}
