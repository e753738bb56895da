using System.Threading.Channels;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Library;

/// <summary>Publishing and reading messages through the interfaces that applications use.</summary>
[Row("G13")]
[Row("G21")]
[Slow]
public sealed class MessagingTests : IAsyncLifetime
{
    private const string Orders = "orders";
    private static readonly TopicName Topic = new(Orders);
    private static readonly TimeSpan Soon = TimeSpan.FromMinutes(1);
    private static readonly SubscribeOptions Billing = new() { Name = "billing" };

    private static readonly PublishOptions FromVersion2 = new()
    {
        Headers = new Dictionary<string, string>
        {
            ["Content-Type"] = "application/json; type=refunded",
        },
    };

    private readonly LoggedWarnings _log = new();
    private Cluster _cluster = null!;
    private GossipNode _node = null!;

    public async Task InitializeAsync()
    {
        _cluster = new(new MemoryNetwork(), onDisk: false) { Logs = _log };
        _cluster.Messages.Add<Placed>("placed").Add<Cancelled>("cancelled").Add<Other>("other");
        _node = await _cluster.StartAsync("a", null);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task A_message_reaches_a_peer_with_its_runtime_type_headers_id_author_and_time()
    {
        var peer = await _cluster.StartAsync("b", null, _node);
        await using var reader = Read<OrderEvent>(node: peer);
        var first = NextAsync(reader);
        var before = TimeProvider.System.GetUtcNow().AddSeconds(-1);
        var options = new PublishOptions
        {
            Acks = Acks.Peers(1),
            Key = new("order-1"),
            Headers = new Dictionary<string, string> { ["region"] = "eu", ["content-type"] = "x" },
        };

        await _node.PublishAsync(Orders, new Other(), CancellationToken.None);
        var receipt = await _node.PublishAsync<OrderEvent>(Orders, new Placed("1", 7), options);
        var again = await _node.PublishAsync(Orders, new Placed("1", 7), options);

        var message = await first;
        Assert.Equal(new Placed("1", 7), message.Value);
        Assert.Equal("eu", message.Headers["region"]);
        Assert.Equal("application/json; type=placed", message.Headers["content-type"]);
        Assert.Equal((Orders, receipt.Id), (message.Topic, message.Id));
        Assert.Equal($"{_node.Did}", message.Author);
        Assert.InRange(message.Time, before, TimeProvider.System.GetUtcNow());
        Assert.Equal([$"{peer.Did}"], receipt.Holders);
        Assert.Equal(receipt.Id, again.Id);
        Assert.Empty(_log.With("skipped"));
    }

    [Fact]
    public async Task Many_messages_span_entries_in_order_and_one_invalid_message_refuses_all()
    {
        string[] texts = [.. Enumerable.Range(0, 5000).Select(i => $"{i}")];
        (object Bad, string Code)[] refusals =
        [
            (new Version(), "message-type-unknown"), ("\ud800", "message-invalid"),
            (new byte[1_000_000], "payload-too-large"),
        ];
        foreach (var (bad, code) in refusals)
        {
            await RefusedAsync(code, _node.PublishManyAsync(Orders, texts.Append(bad)));
        }

        await RefusedAsync(
            "payloads-too-many", _node.PublishManyAsync(Orders, texts, new() { Key = new("k") }));
        Assert.Empty(await _node.PublishManyAsync<string>(Orders, []));

        var impatient = new PublishOptions
        {
            Acks = Acks.Peers(1),
            AcksTimeout = TimeSpan.FromMilliseconds(10),
        };
        var missing = await Assert.ThrowsAsync<AcknowledgementException>(
            () => _node.PublishManyAsync(Orders, texts, impatient));

        var read = await _node.SubscribeAsync<string>(Orders).Take(texts.Length).ToListAsync();
        Assert.Equal(texts, read.Select(m => m.Value));
        Assert.Equal(
            missing.Published.Select(r => (r.Id, r.Position)),
            read.Select(m => (m.Id, m.Position)));
        Assert.True(read[^1].Position.Position > 1);
    }

    [Fact]
    public async Task A_topic_with_an_owner_is_named_in_full_and_other_text_is_refused()
    {
        var owned = await _node.Policies.CreateAsync("staff", new(), CancellationToken.None);
        await _node.PublishAsync($"{owned}", "one");
        await _node.PublishAsync($"{owned.Name}", "two");
        Assert.Equal(
            ["one", "two"],
            await _node.SubscribeAsync<string>($"{owned.Name}").Take(2).Select(m => m.Value)
                .ToListAsync());

        await RefusedAsync("topic-ambiguous", _node.PublishAsync("staff", "in public"));
        await RefusedAsync("topic-unknown", _node.PublishAsync($"other@{_node.Did}", "x"));
        await Assert.ThrowsAsync<ArgumentException>(() => _node.PublishAsync("orders.*", "x"));
        Assert.Throws<ArgumentException>(() => _node.SubscribeAsync<string>(""));
    }

    [Fact]
    public async Task A_durable_subscription_resumes_inside_an_entry_and_never_moves_back()
    {
        await _node.PublishManyAsync(Orders, ["a", "b", "c", "d"]);
        await using (var reader = Read<string>(Billing))
        {
            var (a, b) = (await NextAsync(reader), await NextAsync(reader));
            await NextAsync(reader);
            await b.AcknowledgeAsync();
            await a.AcknowledgeAsync();
        }

        // The start counts only for a new subscription.
        await using var again = Read<string>(Billing with { Start = StartAt.Now });
        Assert.Equal("c", (await NextAsync(again)).Value);
        Assert.Equal(1, (await StatusAsync()).Lag);
        await (await NextAsync(again)).AcknowledgeAsync();
        Assert.Equal(0, (await StatusAsync()).Lag);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("billing")]
    public async Task Reading_starts_after_a_message_or_now(string? name)
    {
        var receipts = await _node.PublishManyAsync(Orders, ["a", "b"]);
        await _node.PublishAsync(Orders, "c");
        Assert.Equal("b", await FirstAsync(StartAt.After(receipts[0].Position), "1"));
        Assert.Equal("c", await FirstAsync(StartAt.After(receipts[1].Position), "2"));
        await RefusedAsync("position-ahead", FirstAsync(StartAt.After(new(3, 0)), "3"));

        var next = FirstAsync(StartAt.Now, "4");
        await Cluster.UntilAsync(
            async () => await _node.PublishAsync(Orders, "new") is not null && next.IsCompleted,
            () => "nothing was read");
        Assert.Equal("new", await next);

        async Task<string> FirstAsync(StartAt start, string suffix)
        {
            await using var reader = Read<string>(
                new() { Name = name is null ? null : name + suffix, Start = start });
            return (await NextAsync(reader)).Value;
        }
    }

    [Fact]
    public async Task Messages_of_other_types_leave_no_lag_but_acknowledge_nothing_else()
    {
        await _node.PublishManyAsync<object>(Orders, [new Placed("1", 1), new Other()]);
        await _node.PublishAsync(Orders, "a marker without a type");
        var skipped = new TaskCompletionSource();
        await using var reader = Read<Placed>(Billing with
        {
            OnSkipped = (_, _) => Task.FromResult(skipped.TrySetResult()),
        });
        var first = await NextAsync(reader);
        var second = NextAsync(reader);
        await skipped.Task.WaitAsync(Soon);
        Assert.Equal(2, (await StatusAsync()).Lag);

        await first.AcknowledgeAsync();
        await UntilAsync(status => status.Lag == 0);
        await _node.PublishAsync(Orders, new Other());
        await UntilAsync(status => status.Lag == 0);

        await _node.PublishAsync(Orders, new Placed("2", 1));
        Assert.Equal("2", (await second).Value.Id);
        Assert.Equal(1, (await StatusAsync()).Lag);
    }

    [Fact]
    public async Task A_reader_of_a_type_that_no_message_can_have_is_refused()
    {
        await _node.PublishAsync(Orders, new Placed("1", 1));
        await using var reader = Read<Refunded>(Billing);

        await RefusedAsync("message-type-unknown", NextAsync(reader));
        Assert.Empty(await _node.SubscriptionsAsync(Topic, CancellationToken.None));
    }

    [Fact]
    public async Task Version_1_waits_at_a_type_of_version_2_and_version_2_reads_it()
    {
        await _node.PublishAsync(Orders, """{"Id":"1"}""", FromVersion2);
        await _node.PublishAsync(Orders, new Placed("2", 1));
        using var shutdown = new CancellationTokenSource();
        await using (var version1 = Read<OrderEvent>(Billing, stop: shutdown.Token))
        {
            var next = NextAsync(version1);
            await UntilAsync(status => status.Reader?.BlockedAt == new MessagePosition(1, 0));
            await shutdown.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => next);
        }

        Assert.NotEmpty(_log.With("gossip subscription reset orders billing 1.0"));
        await using var version2 = Read<OrderEvent>(Billing);
        var refund = NextAsync(version2);
        await UntilAsync(status => status.Reader?.BlockedAt is not null);
        _cluster.Messages.Add<Refunded>("refunded");
        Assert.Equal(new Refunded("1"), (await refund).Value);
        Assert.Equal(new Placed("2", 1), (await NextAsync(version2)).Value);
    }

    [Fact]
    public async Task An_operator_skips_only_the_message_at_which_a_subscription_waits()
    {
        var broken = new Payload("{"u8.ToArray(), [new("content-type", "a/b; type=placed")]);
        await _node.PublishManyAsync<object>(Orders, [broken, new Placed("2", 1)]);
        await using var reader = Read<Placed>(Billing);
        var next = NextAsync(reader);
        await UntilAsync(status => status.Reader?.BlockedAt is not null);

        var command = await _node.SubscribeAsync(Topic, "billing", "cli", CancellationToken.None);
        await command.ResetAsync(1, 0, CancellationToken.None);

        Assert.Equal("2", (await next).Value.Id);
        Assert.Null((await StatusAsync()).Reader!.BlockedAt);
        await RefusedAsync("subscription-taken", command.ResetAsync(0, CancellationToken.None));
    }

    [Fact]
    public async Task A_reader_can_skip_an_unreadable_message_or_get_it_as_an_exception()
    {
        var refund = await _node.PublishAsync(Orders, "{}", FromVersion2);
        await _node.PublishAsync(Orders, new Placed("2", 1));
        await using (var unnamed = Read<OrderEvent>())
        {
            Assert.Equal("2", (await NextAsync(unnamed)).Value.Id);
            Assert.Single(_log.With($"skipped message {refund.Id}"));
        }

        await using (var failing = Read<OrderEvent>(Billing with
        {
            OnUnreadable = UnreadableAction.Skip,
            OnSkipped = (_, _) => throw new IOException(),
        }))
        {
            await Assert.ThrowsAsync<IOException>(() => NextAsync(failing));
        }

        var strict = Billing with { OnUnreadable = UnreadableAction.Throw };
        await using var reader = Read<OrderEvent>(strict);
        var error = await Assert.ThrowsAsync<UnreadableMessageException>(() => NextAsync(reader));
        Assert.Equal(("refunded", refund.Id), (error.TypeName, error.RawMessage.Id));

        await error.RawMessage.AcknowledgeAsync();
        await using var again = Read<OrderEvent>(strict);
        Assert.Equal("2", (await NextAsync(again)).Value.Id);
    }

    [Fact]
    public async Task A_reader_that_is_taken_over_gets_no_further_message_of_its_entry()
    {
        await _node.PublishManyAsync(Orders, ["a", "b"]);
        await using var reader = Read<string>(Billing);
        await NextAsync(reader);
        (await _node.SubscribeAsync(Topic, "billing", CancellationToken.None)).TakeOver();
        await RefusedAsync("subscription-taken", NextAsync(reader));
    }

    [Fact]
    public async Task Readers_end_when_the_node_shuts_down()
    {
        await _node.PublishAsync(Orders, "{}", FromVersion2);
        await using var idle = Read<string>(new() { Name = "audit" });
        await using var blocked = Read<Placed>(Billing);
        var message = await NextAsync(idle);
        Task<bool>[] ends = [idle.MoveNextAsync().AsTask(), blocked.MoveNextAsync().AsTask()];
        await Cluster.UntilAsync(
            () => Task.FromResult(_log.With("waits at").Length > 0), () => "no reader waits");

        await _cluster.StopAsync(_node);

        Assert.DoesNotContain(true, await Task.WhenAll(ends).WaitAsync(Soon));
        Assert.Empty(await _node.SubscribeAsync<string>("late").ToListAsync());
        await Assert.ThrowsAsync<OperationCanceledException>(() => message.AcknowledgeAsync());
    }

    [Fact]
    public async Task A_feed_acknowledges_what_its_actor_answers_and_ends_with_the_node()
    {
        await _node.PublishManyAsync(Orders, [new Placed("1", 1), new Placed("2", 1)]);
        var system = ActorSystem.Create("application", "akka.loglevel = OFF");
        try
        {
            var got = Channel.CreateBounded<Message<Placed>>(8);
            var reader = system.ActorOf(Props.Create(() => new Collector(got.Writer)));
            var feed = TopicFeed.Attach<Placed>(system, _node, Orders, reader, Billing);
            Assert.Equal("1", await IdAsync());
            feed.Tell(TopicFeed.Ack.Instance);
            Assert.Equal("2", await IdAsync());
            await feed.GracefulStop(Soon);

            feed = TopicFeed.Attach<Placed>(system, _node, Orders, reader, Billing);
            Assert.Equal("2", await IdAsync());
            await _cluster.StopAsync(_node);
            Assert.True(await feed.WatchAsync().WaitAsync(Soon));

            async Task<string> IdAsync() =>
                (await got.Reader.ReadAsync().AsTask().WaitAsync(Soon)).Value.Id;
        }
        finally
        {
            await system.Terminate();
        }
    }

    [Fact]
    public async Task A_feed_of_entries_tries_again_until_its_topic_is_joined()
    {
        var inbox = Inbox.Create(_node.System);
        _node.System.EventStream.Subscribe(inbox.Receiver, typeof(Akka.Event.Warning));
        TopicFeed.Attach(_node.System, _node, Topic, inbox.Receiver, after: 0);
        inbox.ReceiveWhere(m => $"{m}".Contains("will try again", StringComparison.Ordinal), Soon);

        await _node.PublishAsync(Orders, "one");

        var entry = (DeliveredEntry)inbox.ReceiveWhere(m => m is DeliveredEntry, Soon);
        Assert.Equal(1, entry.Position);
    }

    [Fact]
    public async Task Calls_of_earlier_releases_choose_the_same_overloads_and_take_headers()
    {
        Receipt one = await _node.PublishAsync(new("news"), new byte[1], default);
        var many = await _node.PublishAsync(Cluster.Topic, [new Payload(new byte[1])], default);
        await _node.PublishAsync(Cluster.Topic, [new Payload(new byte[1])], FromVersion2, default);
        var last = await _node.ReadAsync(Cluster.Topic, many[0].Position, 1, default);
        Assert.Equal(1, one.Position);
        Assert.Empty(await _node.SyncAsync(null, default));
        var named = await _node.SubscribeAsync(Cluster.Topic, "billing", default);
        await named.ResetAsync(1, default);
        Assert.Equal(2, await named.LagAsync());
        Assert.Equal(FromVersion2.Headers, last[0].Payloads[0].Headers.ToDictionary());
    }

    private static async Task RefusedAsync(string code, Task call) =>
        Assert.Equal(code, (await Assert.ThrowsAsync<GossipException>(() => call)).Code);

    private static async Task<Message<T>> NextAsync<T>(IAsyncEnumerator<Message<T>> reader)
        where T : notnull
    {
        Assert.True(await reader.MoveNextAsync().AsTask().WaitAsync(Soon));
        return reader.Current;
    }

    private IAsyncEnumerator<Message<T>> Read<T>(
        SubscribeOptions? options = null, GossipNode? node = null, CancellationToken stop = default)
        where T : notnull =>
        (node ?? _node).SubscribeAsync<T>(Orders, options, stop).GetAsyncEnumerator(stop);

    private async Task<SubscriptionStatus> StatusAsync() =>
        Assert.Single(await _node.SubscriptionsAsync(Topic, CancellationToken.None));

    private Task UntilAsync(Func<SubscriptionStatus, bool> condition) => Cluster.UntilAsync(
        async () => (await _node.SubscriptionsAsync(Topic, CancellationToken.None)).Any(condition),
        () => "the subscription has not reached the state");

    private abstract record OrderEvent(string Id);

    private sealed record Placed(string Id, int Count) : OrderEvent(Id);

    private sealed record Cancelled(string Id) : OrderEvent(Id);

    private sealed record Refunded(string Id) : OrderEvent(Id);

    private sealed record Other;

    private sealed class Collector : ReceiveActor
    {
        public Collector(ChannelWriter<Message<Placed>> got) =>
            Receive<Message<Placed>>(got.TryWrite);
    }
}
