using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Library;

/// <summary>Spans follow OpenTelemetry's conventions, and keep the sampling decision.</summary>
[Collection(nameof(TracingTests))] // A listener receives the spans of all tests.
public sealed class SpanTests : IDisposable
{
    private static readonly TopicName Topic = new("spans");

    private readonly BlockingCollection<Activity> _spans = [];
    private readonly ActivityListener _listener;

    /// <summary>Samples as OpenTelemetry does by default: new traces, and sampled ones.</summary>
    public SpanTests() => ActivitySource.AddActivityListener(_listener = new()
    {
        ShouldListenTo = source => source.Name == GossipNode.TraceSourceName,
        Sample = (ref ActivityCreationOptions<ActivityContext> span) =>
            span.Tags?.Any(tag => Topic.Value.Equals(tag.Value)) == true
            && (span.Parent == default
                || span.Parent.TraceFlags.HasFlag(ActivityTraceFlags.Recorded))
                ? ActivitySamplingResult.AllDataAndRecorded
                : ActivitySamplingResult.None,
        ActivityStopped = span =>
        {
            if (Topic.Value.Equals(span.GetTagItem("messaging.destination.name")))
            {
                _spans.Add(span);
            }
        },
    });

    public void Dispose()
    {
        _listener.Dispose();
        _spans.Dispose();
    }

    [Fact]
    public async Task Every_message_of_a_trace_that_is_not_sampled_says_so()
    {
        await using var node = await StartAsync();
        var ids = new List<string?>();
        for (var i = 0; i < 2; i++)
        {
            using var request = new Activity("request").Start();
            await node.PublishAsync(Topic, [Text("a"), Text("b")], new PublishOptions(), default);
            ids.AddRange([request.Id, request.Id]);
        }

        var payloads = (await node.ReadAsync(Topic, 0, 10)).SelectMany(e => e.Payloads).ToList();
        Assert.Equal(ids, payloads.Select(payload => Assert.Single(payload.Headers).Value));
        Assert.Null(MessageTracing.StartProcess(Topic.Value, [payloads[1]], "id"));
        Assert.Null(MessageTracing.StartProcess(Topic.Value, [.. payloads], "id"));
        Assert.Empty(_spans);
    }

    [Fact]
    public async Task A_subscriber_continues_the_trace_of_the_publisher()
    {
        await using var node = await StartAsync();
        await node.PublishAsync(Topic.Value, "a");
        var publish = Assert.Single(_spans);
        var message = await node.SubscribeAsync<string>(Topic.Value).FirstAsync();

        using var span = message.StartActivity();

        Assert.Same(span, Activity.Current);
        Assert.Equal(
            (publish.Id, "process spans", message.Id),
            (span!.ParentId, span.DisplayName, span.GetTagItem("messaging.message.id") as string));
    }

    [Fact]
    [Row("G58")]
    public async Task A_span_names_the_partition_key_that_all_its_messages_have()
    {
        const string Tag = "messaging.gossip.message.key";
        await using var node = await StartAsync();
        await node.PublishAsync(Topic.Value, "a", new() { PartitionKey = "order-123" });
        var keyed = Assert.Single(Assert.Single(await node.ReadAsync(Topic, 0, 10)).Payloads);

        Assert.Equal("order-123", Assert.Single(_spans).GetTagItem(Tag));
        using var one = MessageTracing.StartProcess(Topic.Value, [keyed], "id");
        using var mixed = MessageTracing.StartProcess(Topic.Value, [keyed, Text("b")], "id");
        Assert.Equal("order-123", one!.GetTagItem(Tag));
        Assert.Null(mixed!.GetTagItem(Tag));
    }

    [Fact]
    public async Task A_batch_without_room_for_all_contexts_is_published_with_one()
    {
        await using var node = await StartAsync();
        var payload = new Payload(new byte[(ProtocolLimits.PayloadListBytesMax / 1000) - 40]);

        await node.PublishAsync(
            Topic, [.. Enumerable.Repeat(payload, 1000)], new PublishOptions(), default);

        var stored = Assert.Single(await node.ReadAsync(Topic, 0, 10)).Payloads;
        Assert.Equal([1, 0], stored.Select(each => each.Headers.Length).Distinct());
        var span = Assert.Single(_spans);
        Assert.Equal(1000, span.GetTagItem("messaging.batch.message_count"));
        Assert.Null(span.GetTagItem("messaging.message.id"));
    }

    [Fact]
    public async Task The_spans_of_one_message_have_its_id_and_the_type_of_a_failure()
    {
        await using var node = await StartAsync();
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var receipt = await node.PublishAsync(Topic.Value, "text");
        var published = _spans.Take(deadline.Token);
        await using var worker = await node.Groups.JoinAsync<string>(
            Topic.Value, "billing", (_, _) => throw new FormatException("no amount"),
            new() { JoinTimeout = TimeSpan.Zero });
        var processed = _spans.Take(deadline.Token);

        Assert.All([published, processed], span =>
        {
            Assert.Equal(receipt.Id, span.GetTagItem("messaging.message.id"));
            Assert.Null(span.GetTagItem("messaging.batch.message_count"));
        });
        Assert.Null(published.GetTagItem("error.type"));
        Assert.Equal("System.FormatException", processed.GetTagItem("error.type"));
        Assert.Equal("billing", processed.GetTagItem("messaging.consumer.group.name"));
        Assert.Equal(published.SpanId, processed.ParentSpanId);
    }

    [Fact]
    public async Task A_publish_for_several_traces_is_linked_to_each_and_joins_none()
    {
        await using var node = await StartAsync();
        ActivityContext[] traces = [NewTrace(), NewTrace()];
        var messages = Array.ConvertAll(
            traces, trace => OutgoingMessage.Of("text") with { TraceContext = trace });

        await node.PublishBatchAsync(Topic.Value, messages);
        await node.PublishBatchAsync(Topic.Value, [messages[0], OutgoingMessage.Of("untraced")]);
        await node.PublishBatchAsync(Topic.Value, [messages[0]]);

        Assert.Equal([default, default, traces[0].SpanId], _spans.Select(s => s.ParentSpanId));
        Assert.Equal(traces, _spans.First().Links.Select(link => link.Context));

        static ActivityContext NewTrace() => new(
            ActivityTraceId.CreateRandom(), ActivitySpanId.CreateRandom(),
            ActivityTraceFlags.Recorded, isRemote: true);
    }

    [Fact]
    public async Task Baggage_beyond_the_limits_is_left_out_with_one_warning()
    {
        var logs = new LoggedWarnings();
        await using var node = await StartAsync(logs);
        using (var request = new Activity("request") { TraceStateString = "vendor=1" }.Start())
        {
            request.ActivityTraceFlags = ActivityTraceFlags.Recorded;
            request.AddBaggage("tenant", "old").AddBaggage("tenant", "acme");
            request.AddBaggage("long", new('x', 300));
            await node.PublishAsync(Topic.Value, "a");
            await node.PublishAsync(Topic.Value, "b");
        }

        var message = await node.SubscribeAsync<string>(Topic.Value).FirstAsync();
        using var span = message.StartActivity()!;

        Assert.Equal([new("tenant", "acme")], span.Baggage);
        Assert.Equal("vendor=1", span.TraceStateString);
        Assert.Equal("vendor=1", Assert.Single(span.Links).Context.TraceState);
        Assert.Single(logs.With("baggage"));
    }

    [Fact]
    public async Task Baggage_gives_way_to_the_contexts_of_a_large_batch()
    {
        var logs = new LoggedWarnings();
        await using var node = await StartAsync(logs);
        var payload = new Payload(new byte[(ProtocolLimits.PayloadListBytesMax / 1000) - 400]);
        using var request = new Activity("request").AddBaggage("k", new('x', 200)).Start();

        await node.PublishAsync(
            Topic, [.. Enumerable.Repeat(payload, 1000)], new PublishOptions(), default);

        var stored = Assert.Single(await node.ReadAsync(Topic, 0, 10)).Payloads;
        Assert.All(stored, each => Assert.Equal("traceparent", Assert.Single(each.Headers).Key));
        Assert.Single(logs.With("baggage"));
    }

    [Fact]
    public async Task A_retry_with_other_baggage_is_recognized()
    {
        await using var node = await StartAsync();
        var receipts = new List<string>();
        foreach (var attempt in new[] { "first", "second" })
        {
            using var request = new Activity("request").AddBaggage("attempt", attempt).Start();
            var options = new PublishOptions { MessageId = "order-1" };
            receipts.Add((await node.PublishAsync(Topic.Value, "text", options)).Id);
        }

        var message = await node.SubscribeAsync<string>(Topic.Value).FirstAsync();
        Assert.Equal([message.Id, message.Id], receipts);
        Assert.Equal("gossip-0=attempt:first", message.Headers["tracestate"]);
    }

    [Fact]
    public async Task A_propagator_without_output_keeps_baggage_out_of_messages()
    {
        await using var node = await StartAsync();
        var usual = DistributedContextPropagator.Current;
        using var request = new Activity("request").AddBaggage("user", "ada").Start();
        try
        {
            DistributedContextPropagator.Current =
                DistributedContextPropagator.CreateNoOutputPropagator();
            await node.PublishAsync(Topic.Value, "text");
        }
        finally
        {
            DistributedContextPropagator.Current = usual;
        }

        var message = await node.SubscribeAsync<string>(Topic.Value).FirstAsync();
        Assert.DoesNotContain("tracestate", message.Headers.Keys);
    }

    [Theory, Row("G56")]
    [InlineData("traceparent")]
    [InlineData("unrelated")]
    public async Task An_invalid_context_is_replaced_together_with_its_state(string header)
    {
        await using var node = await StartAsync();
        var payload =
            Text("a") with { Headers = [new(header, "invalid"), new("tracestate", "a=1")] };

        await node.PublishAsync(Topic, [payload], new PublishOptions(), default);

        var stored = Assert.Single(await node.ReadAsync(Topic, 0, 10)).Payloads[0];
        Assert.Equal(
            [new("traceparent", Assert.Single(_spans).Id!)],
            stored.Headers.Where(each => each.Key != "unrelated"));
    }

    [Theory, Row("G56")]
    [InlineData(0, 40)]
    [InlineData(16, 30)]
    public async Task A_trace_state_has_at_most_32_members(int baggageItems, int otherMembers)
    {
        await using var node = await StartAsync();
        var others = Enumerable.Range(0, otherMembers).Select(i => $"vendor{i}=1").ToArray();
        using var request = new Activity("request").Start();
        request.TraceStateString = string.Join(',', others);
        for (var i = 0; i < baggageItems; i++)
        {
            request.AddBaggage($"key{i}", "value");
        }

        await node.PublishAsync(Topic.Value, "text");

        var message = await node.SubscribeAsync<string>(Topic.Value).FirstAsync();
        var members = message.Headers["tracestate"].Split(',');
        Assert.Equal(others[..(32 - baggageItems)], members[baggageItems..]);
    }

    [Fact, Row("G56")]
    public async Task Only_the_span_that_gives_a_message_its_context_is_a_producer()
    {
        await using var node = await StartAsync();
        var headers = new Dictionary<string, string> { ["traceparent"] = "invalid" };
        var row = OutboxSpans.Create(
            Topic.Value, OutgoingMessage.Of("saved") with { Headers = headers }, node.Serialize);

        await node.PublishAsync(
            Topic, [Text("saved") with { Headers = [.. row.Headers] }], new PublishOptions(),
            default);
        await node.PublishAsync(Topic.Value, "direct");

        Assert.Equal(
            ["create spans: Producer", "publish spans: Client", "publish spans: Producer"],
            _spans.Select(span => $"{span.DisplayName}: {span.Kind}"));
    }

    private static Payload Text(string text) => new(System.Text.Encoding.UTF8.GetBytes(text));

    private static Task<GossipNode> StartAsync(LoggedWarnings? logs = null) =>
        GossipNode.StartAsync(
            new() { Topics = [Topic], Listen = null, AllowInMemory = true },
            logs ?? new(), TimeProvider.System, default);
}
