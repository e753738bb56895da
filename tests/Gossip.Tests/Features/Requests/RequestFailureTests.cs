using Gossip.Actors;
using Gossip.Actors.Features.Requests;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Requests;

/// <summary>Requests with deadlines, wrong clocks, overload and responders that stop.</summary>
[Row("G39")]
[Slow]
public sealed class RequestFailureTests : IAsyncLifetime
{
    private const string Topic = "stock";
    private const string Slow = GatedHandler.Slow;

    private static readonly ResponderOptions OneAtATime =
        new() { MaxConcurrency = 1, LeaveTimeout = Asking.Long };

    private readonly ShiftedClock _clock = new();
    private readonly GatedHandler _handler = new();
    private readonly Cluster _cluster;

    public RequestFailureTests() => _cluster = new()
    {
        Time = name => name == "responder" ? _clock : TimeProvider.System,
        Tune = (_, options) => options with
        {
            Retention = new() { MemoryKeep = TimeSpan.FromHours(1) },
            Times = options.Times with { StopTimeout = TimeSpan.FromMinutes(8) },
        },
    };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _handler.Open();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_callback_that_throws_at_the_deadline_does_not_end_the_process()
    {
        var node = await _cluster.StartAsync("a", null);
        var hasThrown = new TaskCompletionSource();
        await node.StartResponderAsync<string, string>(Topic, async (_, deadline) =>
        {
            await using var callback = deadline.Register(() =>
            {
                hasThrown.TrySetResult();
                throw new InvalidOperationException("The callback has a bug.");
            });
            await hasThrown.Task;
            return "reply";
        });

        // On a busy machine, the time can end before the handler starts.
        var brief = new GossipRequestOptions { Timeout = TimeSpan.FromMilliseconds(200) };
        await Cluster.UntilAsync(
            async () =>
            {
                await Record.ExceptionAsync(() => node.AskAsync(Topic, "first", brief));
                return hasThrown.Task.IsCompleted;
            },
            () => "No handler has reached its deadline.");

        Assert.Equal("reply", await node.AskAsync(Topic, "next"));
    }

    [Theory]
    [InlineData(-48)]
    [InlineData(48)]
    public async Task A_request_is_not_started_after_its_timeout_whatever_the_clocks_say(int hours)
    {
        _clock.Shift = TimeSpan.FromHours(hours);
        var (caller, _, _) = await StartPairAsync();
        var held = caller.AskAsync(Topic, Slow);
        await _handler.WaitUntilHeldAsync();

        var late = await caller
            .AskAsync(Topic, "late", new() { Timeout = TimeSpan.FromMilliseconds(500) })
            .FailureAsync();
        _handler.Open();

        // On a busy machine, the time can end while the caller is still looking.
        Assert.Contains(late.Code, new[] { "request-timeout", "no-responder" });
        Assert.Equal("gated:slow", await held);
        Assert.Equal("gated:next", await caller.AskAsync(Topic, "next"));
        Assert.Equal([Slow, "next"], _handler.Started);
    }

    [Fact]
    public async Task A_request_is_not_started_after_its_responder_was_suspended()
    {
        var (caller, node, _) = await StartPairAsync();
        var held = caller.AskAsync(Topic, Slow);
        await _handler.WaitUntilHeldAsync();
        var waiting = caller.AskAsync(Topic, "waiting");
        await node.WaitForQueuedRequestAsync();

        // Only the wall clock shows a suspend.
        _clock.Shift = 2 * Asking.Long;
        _handler.Open();

        Assert.Equal(GossipErrorCodes.RequestTimeout, (await waiting.FailureAsync()).Code);
        await held;
        Assert.Equal([Slow], _handler.Started);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_node_that_shuts_down_finishes_one_request_and_passes_on_the_others(
        bool isRelayed)
    {
        var (caller, node, _) = await StartPairAsync(isRelayed: isRelayed);
        var held = caller.AskAsync(Topic, Slow);
        await _handler.WaitUntilHeldAsync();
        var waiting = caller.AskAsync(Topic, "waiting");
        await node.WaitForQueuedRequestAsync();
        await caller.EchoAsync(Topic, "other");

        var stopping = _cluster.StopAsync(node);

        Assert.Equal("other:waiting", await waiting);
        _handler.Open();
        Assert.Equal("gated:slow", await held);
        await stopping;
        Assert.Equal([Slow], _handler.Started);
    }

    [Fact]
    public async Task A_request_that_a_stopping_responder_abandons_is_not_started_again()
    {
        var (caller, _, responder) = await StartPairAsync(new() { LeaveTimeout = TimeSpan.Zero });
        var held = caller.AskAsync(Topic, Slow);
        await _handler.WaitUntilHeldAsync();
        await caller.EchoAsync(Topic, "other");

        await responder.DisposeAsync();

        Assert.Equal(GossipErrorCodes.ResponderStopped, (await held.FailureAsync()).Code);
        await Cluster.UntilAsync(
            () => Task.FromResult(_handler.Token.IsCancellationRequested), () => "not canceled");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_request_fails_or_repeats_while_responders_replace_each_other(
        bool isRelayed)
    {
        var (caller, node, responder) = await StartPairAsync(isRelayed: isRelayed);
        using var done = new CancellationTokenSource();
        var callers = Enumerable.Range(0, 8).Select(AskUntilDoneAsync).ToList();

        for (var round = 0; round < 20; round++)
        {
            var before = _handler.Started.Count;
            await Cluster.UntilAsync(
                () => Task.FromResult(_handler.Started.Count > before), () => "no request");
            await responder.DisposeAsync();
            responder = await node
                .StartResponderAsync<string, string>(Topic, _handler.RespondAsync, OneAtATime);
        }

        await done.CancelAsync();
        var sent = (await Task.WhenAll(callers)).Sum();
        Assert.Equal((sent, sent), (_handler.Started.Count, _handler.Started.Distinct().Count()));

        async Task<int> AskUntilDoneAsync(int number)
        {
            var count = 0;
            while (!done.IsCancellationRequested)
            {
                await caller.AskAsync(Topic, $"{number}/{count++}");
            }

            return count;
        }
    }

    [Fact]
    public async Task A_restarted_responder_does_not_repeat_what_its_peer_still_holds()
    {
        var (caller, node, _) = await StartPairAsync();

        // The request stays the last entry of this node's log, which a newcomer does not skip.
        var earlier = await _cluster.StartAsync("earlier", null, caller);
        await caller.JoinRequestsAsync(Topic);
        await earlier.AskAsync(Topic, "before");
        await _cluster.StopAsync(node);
        var missing = await caller.AskAsync(Topic, "between", Asking.Brief).FailureAsync();

        node = await _cluster.StartAsync("responder", null, caller, earlier);
        await node.StartResponderAsync<string, string>(Topic, _handler.RespondAsync);
        await caller.AskAsync(Topic, "after");

        await node.WaitForRequestAsync(Topic, "before");
        Assert.Equal(GossipErrorCodes.NoResponder, missing.Code);
        Assert.Equal(["before", "after"], _handler.Started);
    }

    [Fact]
    public async Task Old_requests_do_not_keep_a_restarted_node_from_being_ready()
    {
        var (caller, node, _) = await StartPairAsync(isRelayed: true);
        var requests = node.RequestTopicOf(Topic).Name;
        for (var i = 0; i < 40; i++)
        {
            await caller.AskAsync(Topic, new string('x', 100_000));
        }

        await _cluster.StopAsync(node);
        node = await _cluster.StartAsync("responder", null, caller);

        var catchUp = node.WaitForCatchUpAsync(requests.Value);
        do
        {
            var reasons = string.Concat(await node.CheckAsync());
            Assert.DoesNotContain("memory:requests/", reasons, StringComparison.Ordinal);
        }
        while (!catchUp.IsCompleted);
    }

    [Fact]
    public async Task A_responder_that_joins_its_topic_again_does_not_repeat_a_request()
    {
        var (caller, node, _) = await StartPairAsync(isRelayed: true);
        await caller.AskAsync(Topic, "before");

        await node.LeaveTopicAsync(new(Topic));
        await node.JoinAsync(new TopicName(Topic));
        await node.AskAsync(Topic, "own");
        await node.WaitForRequestAsync(Topic, "before");
        await node.AskAsync(Topic, "after");

        Assert.Equal(["before", "own", "after"], _handler.Started);
    }

    [Fact]
    public async Task A_selection_that_throws_does_not_affect_other_responders()
    {
        var (caller, node, _) = await StartPairAsync(new() { AcceptsSubject = s => s![0] == 'a' });
        await node.EchoAsync(Topic, "other");

        Assert.Equal("other:x", await caller.AskAsync(Topic, "x"));
        Assert.Empty(node.Status().Problems);
    }

    [Fact]
    public async Task Requests_beyond_the_queue_are_refused_without_being_started()
    {
        var node = await _cluster.StartAsync("responder", null);
        await node.StartResponderAsync<string, string>(Topic, _handler.RespondAsync, OneAtATime);
        var held = node.AskAsync(Topic, Slow);
        await _handler.WaitUntilHeldAsync();

        var calls = Enumerable.Range(0, RequestQueue.RequestsPerTopicMax + 1)
            .Select(i => node.AskAsync(Topic, $"{i}")).ToList();
        var refused = await Task.WhenAny(calls);
        _handler.Open();

        Assert.Equal(GossipErrorCodes.ResponderBusy, (await refused.FailureAsync()).Code);
        await Task.WhenAll(calls.Except([refused]).Append(held));
        Assert.Equal(1 + RequestQueue.RequestsPerTopicMax, _handler.Started.Count);
    }

    [Fact]
    public async Task A_handler_that_ignores_its_timeout_is_reported_and_gets_no_more_requests()
    {
        var node = await _cluster.StartAsync("responder", null);
        await node.StartResponderAsync<string, string>(Topic, _handler.RespondAsync, OneAtATime);
        using var impatient = new CancellationTokenSource();
        var held = node.RequestAsync<string, string>(Topic, Slow, Asking.Patient, impatient.Token);
        await _handler.WaitUntilHeldAsync();
        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => held);
        await node.EchoAsync(Topic, "other");

        _clock.Skip(2 * Asking.Long);

        Assert.Contains(node.Status().Problems, IsStuck);
        Assert.Equal("other:next", await node.AskAsync(Topic, "next"));
        _handler.Open();
        await Cluster.UntilAsync(
            () => Task.FromResult(!node.Status().Problems.Any(IsStuck)), () => "still stuck");

        static bool IsStuck(NodeProblem problem) => problem.Code == "responder-stuck";
    }

    private async Task<(GossipNode Caller, GossipNode Node, IAsyncDisposable Responder)>
        StartPairAsync(ResponderOptions? options = null, bool isRelayed = false)
    {
        var relay = isRelayed ? await _cluster.StartRelayAsync(Topic) : null;
        var caller = await _cluster.StartAsync("caller", null, relay is null ? [] : [relay]);
        var node = await _cluster.StartAsync("responder", null, relay ?? caller);
        var responder = await node.StartResponderAsync<string, string>(
            Topic, _handler.RespondAsync, options ?? OneAtATime);
        return (caller, node, responder);
    }
}
