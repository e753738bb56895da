using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests.Groups;

namespace Gossip.Tests.Nodes;

/// <summary>Batches whose messages have their own ids and headers, on real nodes.</summary>
[Row("G24")]
[Slow]
public sealed class PublishBatchTests : IAsyncLifetime
{
    private const string Trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

    private Cluster _cluster = null!;
    private GossipNode _node = null!;

    public async Task InitializeAsync()
    {
        _cluster = new();
        _cluster.Messages.Add<Order>("order").PartitionBy<Order>(order => order.Customer);
        _node = await _cluster.StartAsync("a", null);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 4)]
    public async Task Each_message_has_its_own_headers_or_else_those_of_the_call(
        bool isDecorated, int entries)
    {
        var call = new PublishOptions
        {
            PartitionKey = "call",
            Subject = "all",
            Headers = Header("region", "eu"),
        };
        var own = Identified("own") with
        {
            PartitionKey = "k",
            Subject = "one",
            Headers = Header("region", "us"),
            TraceContext = ActivityContext.Parse(Trace, null),
        };
        var labelled = Identified("x") with { Headers = Header("partition-key", "header") };
        var derived = OutgoingMessage.Of<Order>(new RushOrder("c"));

        var receipts = await PublisherOf(isDecorated)
            .PublishBatchAsync("news", [own, OutgoingMessage.Of("plain"), labelled, derived], call);

        var read = await _node.SubscribeAsync<object>("news").Take(4).ToListAsync();
        string[] names = ["message-id", "partition-key", "subject", "region"];
        Assert.Equal(
            ["own k one us", " call all eu", "x header all eu", " c all eu"],
            read.Select(m => string.Join(' ', names.Select(n => m.Headers.GetValueOrDefault(n)))));
        Assert.Equal(Trace, read[0].Headers["traceparent"]);
        Assert.Equal(read.Select(message => message.Id), receipts.Select(receipt => receipt.Id));
        Assert.Equal(entries, EntriesOf(receipts));
    }

    [Fact]
    public async Task Bytes_with_own_headers_do_not_get_the_type_from_forwarded_headers()
    {
        await _node.PublishAsync("orders", new Order("c"));
        var input = await _node.SubscribeAsync<Order>("orders").FirstAsync();
        var bytes = OutgoingMessage.Of(new byte[] { 1, 2 });
        OutgoingMessage[] messages =
        [
            bytes with { Headers = Header("page", "1") },
            bytes with { Headers = Header("Content-Type", "image/png") },
        ];

        await _node.PublishBatchAsync(
            "news", messages, new PublishOptions { Headers = input.Headers });

        var read = await _node.SubscribeAsync<byte[]>("news").Take(2).ToListAsync();
        Assert.Equal(["page", "partition-key"], NamesIn(read[0]));
        Assert.Equal(["Content-Type", "partition-key"], NamesIn(read[1]));

        // Another test may be tracing.
        static IEnumerable<string> NamesIn(Message<byte[]> message) =>
            message.Headers.Keys.Except(["traceparent"]).Order(StringComparer.Ordinal);
    }

    [Fact]
    public async Task A_message_with_its_own_trace_does_not_get_the_state_of_another()
    {
        var shared = Header("traceparent", Trace.Replace('7', '8'));
        shared["tracestate"] = "vendor=other";
        var saved = Identified("saved") with { Headers = Header("traceparent", Trace) };

        await _node.PublishBatchAsync("news", [saved], new PublishOptions { Headers = shared });

        var read = await _node.SubscribeAsync<string>("news").FirstAsync();
        Assert.Equal(Trace, read.Headers["traceparent"]);
        Assert.DoesNotContain("tracestate", read.Headers.Keys);
    }

    [Fact]
    public async Task Ids_that_look_like_derived_ones_can_be_retried_only_in_a_batch()
    {
        var first = await _node.PublishBatchAsync("news", [Identified("a"), Identified("a#1")]);

        var retried = await _node.PublishBatchAsync("news", [Identified("a#1")]);
        var alone = await Assert.ThrowsAsync<GossipException>(
            () => _node.PublishAsync("news", "a#1", new PublishOptions { MessageId = "a#1" }));

        Assert.Equal(first[1].Id, retried[0].Id);
        Assert.Equal(GossipErrorCodes.MessageIdConflict, alone.Code);
    }

    [Fact]
    public async Task A_retry_may_group_the_messages_differently()
    {
        string[] texts = [.. Enumerable.Range(0, ProtocolLimits.PayloadsPerEntryMax + 9)
            .Select(number => $"{number}")];
        string[] early = [texts[31], texts[64], texts[^1]];
        var first = await _node.PublishBatchAsync("news", early.Select(Identified));

        var all = await _node.PublishBatchAsync("news", texts.Append("0").Select(Identified));
        var alone = await _node.PublishAsync("news", "7", new PublishOptions { MessageId = "7" });

        Assert.Equal(early.Union(texts), await Cluster.ReadAllAsync(_node));
        Assert.Equal(first.Select(receipt => receipt.Id), [all[31].Id, all[64].Id, all[^2].Id]);
        Assert.Equal((all[0].Id, all[7].Id), (all[^1].Id, alone.Id));
        Assert.InRange(EntriesOf(all), 3, 4);
    }

    [Fact]
    public async Task Concurrent_batches_that_overlap_write_each_message_once()
    {
        string[] texts = [.. Enumerable.Range(10, 30).Select(number => $"{number}")];

        await Task.WhenAll(Enumerable.Range(0, 21).Select(
            i => _node.PublishBatchAsync("news", texts.Skip(i).Take(10).Select(Identified))));

        Assert.Equal(texts, (await Cluster.ReadAllAsync(_node)).Order());
    }

    [Fact]
    public async Task A_batch_with_a_conflict_or_an_invalid_message_publishes_nothing()
    {
        await _node.PublishBatchAsync("news", [Identified("stored")]);
        var other = Identified("other");
        (string, OutgoingMessage)[] conflicts =
        [
            ("message-id-conflict", other with { MessageId = "stored" }),
            ("message-id-conflict", other with { MessageId = "new" }),
        ];

        foreach (var (code, message) in InvalidMessages().Concat(conflicts))
        {
            var error = await Assert.ThrowsAsync<GossipException>(
                () => _node.PublishBatchAsync("news", [Identified("new"), message]));
            Assert.Equal(code, error.Code);
        }

        await Assert.ThrowsAsync<ArgumentException>(
            () => _node.PublishBatchAsync("news", [other], new PublishOptions { MessageId = "x" }));
        Assert.Empty(await _node.PublishBatchAsync("news", []));
        Assert.Single(await _node.ReadAsync(Cluster.Topic, 0, 10, default));
    }

    [Fact]
    public void Serializing_refuses_what_a_publish_refuses() => Assert.All(
        InvalidMessages(),
        invalid => Assert.Equal(
            invalid.Code,
            Assert.Throws<GossipException>(() => _node.Serialize("news", invalid.Message)).Code));

    [Fact]
    public async Task A_saved_message_is_published_once_and_equals_its_original()
    {
        var message = OutgoingMessage.Of(new Order("c")) with
        {
            MessageId = "17",
            Subject = "orders.placed",
            TraceContext = ActivityContext.Parse(Trace, "vendor=1"),
        };
        var saved = _node.Serialize("orders", message);
        Assert.Equal(("17", "c"), (saved.MessageId, saved.PartitionKey));
        Assert.Null(_node.Find(new TopicName("orders")));
        var row = JsonSerializer.Serialize(saved);
        var loaded = OutgoingMessage.Of(JsonSerializer.Deserialize<SerializedMessage>(row)!);

        var first = await _node.PublishBatchAsync("orders", [loaded]);
        var again = await _node.PublishBatchAsync("orders", [loaded, message]);

        Assert.All(again, receipt => Assert.Equal(first[0].Id, receipt.Id));
        var read = await _node.SubscribeAsync<Order>("orders").FirstAsync();
        Assert.Equal(new Order("c"), read.Value);
        Assert.Equal(Trace, read.Headers["traceparent"]);
        Assert.Equal("vendor=1", read.Headers["tracestate"]);
    }

    [Fact]
    public void An_id_among_forwarded_headers_does_not_identify_a_saved_message()
    {
        var reply = OutgoingMessage.Of("reply") with { Headers = Header("message-id", "input") };

        Assert.Null(_node.Serialize("news", reply).MessageId);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Without_peers_all_are_published_and_a_retry_waits_again(bool isDecorated)
    {
        var options = new PublishOptions { Acks = Acks.Peers(1) };
        var impatient = options with { AcksTimeout = TimeSpan.FromMilliseconds(1) };
        OutgoingMessage[] messages = [Identified("x"), Identified("y")];
        var missing = await Assert.ThrowsAsync<AcknowledgementException>(
            () => PublisherOf(isDecorated).PublishBatchAsync("news", messages, impatient));
        var peer = await _cluster.StartAsync("b", null, _node);
        await Cluster.ConvergeAsync(2, _node, peer);

        var retry = await peer.PublishBatchAsync("news", [.. messages, Identified("z")], options);

        Assert.Equal(retry.Take(2).Select(r => r.Id), missing.Published.Select(r => r.Id));
        Assert.All(retry, receipt => Assert.Equal([$"{_node.Did}"], receipt.Holders));
    }

    [Fact]
    public async Task A_handler_derives_the_ids_that_its_batch_lacks()
    {
        var runs = 0;
        await _node.Groups.JoinAsync<string>("orders", "billing", HandleAsync, GroupRig.Options);

        await _node.PublishAsync("orders", "x", new PublishOptions { MessageId = "input" });

        await GroupRig.UntilAsync(() => runs == 2, () => "the handler has not run twice");
        Assert.Equal(["own 0", "derived", "own 1"], await Cluster.ReadAllAsync(_node));

        async Task HandleAsync(Message<string> input, CancellationToken token)
        {
            await _node.PublishBatchAsync(
                "news", [Identified($"own {runs}"), OutgoingMessage.Of("derived")], token);
            if (++runs == 1)
            {
                throw new InvalidOperationException("The first run fails.");
            }
        }
    }

    private static (string Code, OutgoingMessage Message)[] InvalidMessages() =>
    [
        ("message-type-unknown", OutgoingMessage.Of(1.5)),
        ("message-id-invalid", Identified("")),
        ("subject-invalid", Identified("x") with { Subject = "new york" }),
        ("payload-too-large", OutgoingMessage.Of(new byte[1_000_000])),
        ("payload-header-invalid", Identified("x") with { PartitionKey = "half \ud800" }),
        ("payloads-too-many", Identified("x") with { PartitionKey = new('k', 1_000_000) }),
    ];

    private static OutgoingMessage Identified(string text) =>
        OutgoingMessage.Of(text) with { MessageId = text };

    private static Dictionary<string, string> Header(string name, string value) =>
        new() { [name] = value };

    private static int EntriesOf(IEnumerable<PublishReceipt> receipts) =>
        receipts.DistinctBy(receipt => MessageOrigin.EntryOf(receipt.Id)).Count();

    private IGossipPublisher PublisherOf(bool isDecorated) =>
        isDecorated ? new Decorator(_node) : _node;

    [JsonDerivedType(typeof(RushOrder), "rush")]
    private record Order(string Customer);

    private sealed record RushOrder(string Customer) : Order(Customer);

    /// <summary>Implements only the members that release 0.2.0 had.</summary>
    private sealed class Decorator(GossipNode node) : IGossipPublisher
    {
        public Task<PublishReceipt> PublishAsync<T>(
            string topic, T message, PublishOptions? options, CancellationToken cancellationToken)
            where T : notnull => node.PublishAsync(topic, message, options, cancellationToken);

        public Task<IReadOnlyList<PublishReceipt>> PublishManyAsync<T>(
            string topic, IEnumerable<T> messages, PublishOptions? options,
            CancellationToken cancellationToken)
            where T : notnull => node.PublishManyAsync(topic, messages, options, cancellationToken);
    }
}
