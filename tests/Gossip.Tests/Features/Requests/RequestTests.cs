using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Hosting;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Tests.Requests;

/// <summary>Requests and replies between the instances of one cluster.</summary>
[Row("G39")]
[Slow]
public sealed class RequestTests : IAsyncLifetime
{
    private const string Topic = "stock";

    private readonly LoggedWarnings _logs = new();
    private readonly Cluster _cluster;

    public RequestTests()
    {
        _cluster = new(onDisk: false) { Logs = _logs };
        _cluster.Messages.Add<Query>("query").Add<Order>("order").Add<Stock>("stock");
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    [Quick]
    public async Task Each_request_is_answered_once_and_all_responders_get_some()
    {
        var a = await _cluster.StartAsync("a", null);
        var b = await _cluster.StartAsync("b", null, a);
        var caller = await _cluster.StartAsync("c", null, a, b);
        GatedHandler first = new("a"), second = new("b");
        await a.StartResponderAsync<string, string>(Topic, first.RespondAsync);
        await b.StartResponderAsync<string, string>(Topic, second.RespondAsync);
        List<string> sent = [];

        await Cluster.UntilAsync(
            async () =>
            {
                string[] texts = [.. Enumerable.Range(sent.Count, 50).Select(i => $"{i}")];
                sent.AddRange(texts);
                var replies = await Task.WhenAll(texts.Select(t => caller.AskAsync(Topic, t)));
                Assert.Equal(texts, replies.Select(reply => reply[2..]));
                return !first.Started.IsEmpty && !second.Started.IsEmpty;
            },
            () => "One responder has answered everything.");

        Assert.Equal(sent.Order(), first.Started.Concat(second.Started).Order());
        Assert.Empty(await a.ReadBodiesAsync(new(Topic)));
    }

    [Fact]
    public async Task The_first_slow_requests_of_a_caller_are_spread_over_idle_responders()
    {
        var round = new SpreadRound();
        List<GossipNode> nodes = [];
        foreach (var name in new[] { "a", "b", "c" })
        {
            nodes.Add(await _cluster.StartAsync(name, null, [.. nodes]));
            await nodes[^1].StartResponderAsync<string, string>(
                Topic, (_, _) => round.RespondAsync(name),
                new() { MaxConcurrency = 1, AcceptsSubject = _ => round.Offers(name) });
        }

        var caller = await _cluster.StartAsync("caller", null, [.. nodes]);

        // On a busy machine, the later offers can miss their time. A new subject has a new search.
        var subject = 0;
        await Cluster.UntilAsync(
            async () =>
            {
                round = new();
                var options = Asking.Patient with { Subject = $"{subject++}" };
                var calls = Enumerable.Range(0, 3).Select(_ => caller.AskAsync(Topic, "", options));
                return (await Task.WhenAll(calls)).Distinct().Count() == 3;
            },
            () => "A responder has got several requests while another was idle.");
    }

    [Fact]
    public async Task A_request_goes_to_the_responder_of_its_type_and_subject()
    {
        var node = await _cluster.StartAsync("a", null);
        await node.StartResponderAsync<Order, string>(Topic, (_, _) => Task.FromResult("ordered"));
        foreach (var region in new[] { "eu", "us" })
        {
            await node.StartResponderAsync<Query, Stock>(
                Topic,
                (query, _) => Task.FromResult(
                    new Stock($"{query.Topic} {query.Value.Sku} {region} {query.Headers["h"]}")),
                new() { AcceptsSubject = subject => subject == region });
        }

        var headers = new Dictionary<string, string> { ["h"] = "1" };
        var stock = await node.RequestAsync<Query, Stock>(
            Topic, new("tea"), Asking.Patient with { Subject = "us", Headers = headers });
        var other = await node
            .RequestAsync<Query, Stock>(Topic, new("tea"), Asking.Brief with { Subject = "asia" })
            .FailureAsync();
        var wrongReply = await node.RequestAsync<Order, Stock>(Topic, new(1), Asking.Patient)
            .FailureAsync();

        Assert.Equal("stock tea us 1", stock.Text);
        Assert.Equal(GossipErrorCodes.NoResponder, other.Code);
        Assert.Contains("'query' with the subject 'asia'", other.Message, StringComparison.Ordinal);
        Assert.Equal(GossipErrorCodes.MessageUnreadable, wrongReply.Code);
    }

    [Fact]
    public async Task An_exception_reaches_the_caller_with_a_code_and_is_not_retried()
    {
        var node = await _cluster.StartAsync("a", null);
        var owned = await node.CreateTopicAsync("private");
        var calls = 0;
        await node.StartResponderAsync<string, string>(Topic, Fail);
        await node.StartResponderAsync<string, string>(
            owned, (request, _) => node.AskAsync(Topic, request.Value));

        var own = await node.AskAsync(Topic, "own").FailureAsync();
        var nested = await node.AskAsync(Topic, "nested").FailureAsync();
        var hidden = await node.AskAsync(owned, "nested").FailureAsync();

        Assert.Equal(("sku-unknown", "No such product."), (own.Code, own.Message));
        Assert.All([own, nested, hidden], error => Assert.IsType<ResponderException>(error));
        Assert.Equal(GossipErrorCodes.ResponderFailed, nested.Code);
        Assert.Contains("secret", nested.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", hidden.Message, StringComparison.Ordinal);
        Assert.Equal((3, 3), (calls, _logs.With("has failed on request").Length));

        Task<string> Fail(Message<string> request, CancellationToken token)
        {
            Interlocked.Increment(ref calls);
            throw request.Value == "own"
                ? new ResponderException("sku-unknown", "No such product.")
                : new GossipException(GossipErrorCodes.NoResponder, "secret");
        }
    }

    [Fact]
    public async Task A_mistake_fails_before_anything_is_started()
    {
        var node = await _cluster.StartAsync("a", null);
        var handler = new GatedHandler();
        await node.StartResponderAsync<string, string>(Topic, handler.RespondAsync);
        var reserved = node.RequestTopicOf(Topic).Name.Value;

        Task[] calls =
        [
            node.RequestAsync<string, Uri>(Topic, "x"),
            node.RequestAsync<Uri, string>(Topic, new("urn:x")),
            node.AskAsync(Topic, new string('x', NodeStore.PayloadLimit(node) + 1)),
            node.AskAsync(reserved, "x"),
            node.PublishAsync(reserved, "x"),
            node.StartResponderAsync<string, Uri>(Topic, (_, _) => throw new TimeoutException()),
        ];

        Assert.Equal(
            [
                "message-type-unknown", "message-type-unknown", "payload-too-large",
                "topic-reserved", "topic-reserved", "message-type-unknown",
            ],
            (await Task.WhenAll(calls.Select(Asking.FailureAsync))).Select(error => error.Code));
        Assert.Empty(handler.Started);
    }

    [Fact]
    public async Task The_responder_continues_the_trace_and_the_caller_links_to_it()
    {
        const string Traced = "traced-requests";
        var spans = new ConcurrentDictionary<string, Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == GossipNode.TraceSourceName,
            Sample = (ref creation) => creation.Name.EndsWith(Traced, StringComparison.Ordinal)
                ? ActivitySamplingResult.AllDataAndRecorded
                : ActivitySamplingResult.None,
            ActivityStopped = span => spans[span.DisplayName] = span,
        };
        ActivitySource.AddActivityListener(listener);
        var node = await _cluster.StartAsync("a", null);
        await node.EchoAsync(Traced, "a");

        await node.AskAsync(Traced, "x");

        var (request, process) = (spans[$"request {Traced}"], spans[$"process {Traced}"]);
        Assert.Equal((request.TraceId, request.SpanId), (process.TraceId, process.ParentSpanId));
        Assert.Equal(process.SpanId, Assert.Single(request.Links).Context.SpanId);
    }

    [Fact]
    public async Task A_group_handler_that_runs_twice_gets_a_reply_both_times()
    {
        var node = await _cluster.StartAsync("a", null);
        await node.EchoAsync(Topic, "a");
        var replies = new ConcurrentQueue<string>();
        await node.Groups.JoinAsync<string>(
            "orders", "billing",
            async (_, _) =>
            {
                replies.Enqueue(await node.AskAsync(Topic, "x"));
                ArgumentOutOfRangeException.ThrowIfLessThan(replies.Count, 2);
            },
            new() { JoinTimeout = TimeSpan.Zero, RetryDelay = TimeSpan.Zero });

        await node.PublishAsync("orders", "order");
        await node.Groups.WaitUntilIdleAsync("orders", "billing").WaitAsync(Asking.Long);

        Assert.Equal(["a:x", "a:x"], replies);
    }

    [Fact]
    public async Task A_topic_can_be_left_with_its_requests_and_is_served_again_after_a_join()
    {
        var node = await _cluster.StartAsync("a", null);
        await node.EchoAsync(Topic, "a");
        await node.AskAsync(Topic, "before");
        var requests = node.RequestTopicOf(Topic).Name;

        await node.LeaveTopicAsync(new(Topic));

        Assert.Null(node.Find(requests));
        Assert.Equal("a:after", await node.AskAsync(Topic, "after"));
    }

    [Fact]
    public async Task A_host_creates_a_responder_for_each_request()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddScoped<Desk>()
            .AddGossip(new GossipOptions { Listen = null, Cluster = false, AllowInMemory = true })
            .AddMessage<Query>("query").AddMessage<Stock>("stock")
            .WithResponder<Desk, Query, Stock>(Topic);
        using var host = builder.Build();
        await host.StartAsync();
        var requester = host.Services.GetRequiredService<IGossipRequester>();

        var first = await requester.RequestAsync<Query, Stock>(Topic, new("a"), Asking.Patient);
        var second = await requester.RequestAsync<Query, Stock>(Topic, new("b"), Asking.Patient);
        await host.StopAsync();

        Assert.Equal(("a1", "b1"), (first.Text, second.Text));
    }

    public sealed record Query(string Sku);

    public sealed record Order(int Count);

    public sealed record Stock(string Text);

    public sealed class Desk : IGossipResponder<Query, Stock>
    {
        private int _calls;

        public Task<Stock> RespondAsync(
            Message<Query> request, CancellationToken cancellationToken) =>
            Task.FromResult(new Stock($"{request.Value.Sku}{++_calls}"));
    }
}
