using Gossip.Actors;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Requests;

/// <summary>What the error and the log say when a request does not go as intended.</summary>
[Row("G39")]
[Slow]
public sealed class RequestDiagnosisTests : IAsyncLifetime
{
    private const string Topic = "stock";

    private static readonly ResponderOptions OneAtATime = new() { MaxConcurrency = 1 };

    private readonly LoggedWarnings _logs = new();
    private readonly ShiftedClock _clock = new();
    private readonly Cluster _cluster;

    public RequestDiagnosisTests() => _cluster = new() { Logs = _logs, Time = _ => _clock };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task A_responder_that_is_full_of_its_own_nested_calls_is_named()
    {
        var node = await _cluster.StartAsync("responder", null);
        var caller = await _cluster.StartAsync("caller", null, node);
        await node.StartResponderAsync<string, string>(
            Topic,
            (request, token) => request.Value == "outer"
                ? node.RequestAsync<string, string>(Topic, "inner", Asking.Patient, token)
                : Task.FromResult("done"),
            OneAtATime);
        await caller.AskAsync(Topic, "inner");

        var error = await ProvokeAsync(caller, "outer", 1, "nested requests");

        Assert.Equal(GossipErrorCodes.RequestTimeout, error.Code);
        Assert.NotEmpty(_logs.With("wait for nested requests"));
    }

    [Fact]
    public async Task Calls_to_another_responder_cause_no_warning()
    {
        var node = await _cluster.StartAsync("a", null);
        await node.EchoAsync("other", "a");
        await node.StartResponderAsync<string, string>(
            Topic, (request, _) => node.AskAsync("other", request.Value), OneAtATime);

        await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => node.AskAsync(Topic, "x")));

        Assert.Empty(_logs.With("nested"));
    }

    [Theory]
    [InlineData("caller")]
    [InlineData("responder")]
    public async Task Messages_that_a_quota_has_deleted_are_named(string limited)
    {
        const int Quota = 32 * 1024;
        var relay = await _cluster.StartRelayAsync(Topic);
        var node = await StartAsync("responder", relay);
        var caller = await StartAsync("caller", relay);
        var reply = new string('x', limited == "caller" ? Quota : 1);
        await node.StartResponderAsync<string, string>(
            Topic, (asked, _) => Task.FromResult(asked.Value == "first" ? "small" : reply));
        await caller.AskAsync(Topic, "first");

        var request = new string('x', limited == "caller" ? 1 : Quota);
        var error = await ProvokeAsync(caller, request, 100, "quota");

        Assert.Equal(GossipErrorCodes.RequestTimeout, error.Code);
        Assert.NotEmpty(_logs.With("has timed out after the quota"));

        Task<GossipNode> StartAsync(string name, params GossipNode[] peers) => _cluster.StartAsync(
            name,
            options => name != limited ? options : options with
            {
                Retention = new() { Topics = [new("memory:requests/*") { BytesMax = Quota }] },
            },
            peers);
    }

    [Fact]
    public async Task A_responder_whose_handlers_are_overdue_is_busy_and_not_missing()
    {
        var node = await _cluster.StartAsync("a", null);
        var handler = new GatedHandler();
        await node.StartResponderAsync<string, string>(Topic, handler.RespondAsync, OneAtATime);
        var held = node.AskAsync(Topic, GatedHandler.Slow);
        await handler.WaitUntilHeldAsync();
        _clock.Skip(2 * Asking.Long);

        var error = await ProvokeAsync(node, "x", 1, "still running");
        handler.Open();

        // The held call is overdue, so it may end with its reply or with a timeout.
        await Task.WhenAny(held);

        Assert.Equal(GossipErrorCodes.ResponderBusy, error.Code);
    }

    [Fact]
    public async Task A_timeout_that_ends_before_a_known_responder_offers_is_a_timeout()
    {
        var node = await _cluster.StartAsync("a", null);
        using var reading = new ManualResetEventSlim(true);
        await node.StartResponderAsync<string, string>(
            Topic, new GatedHandler().RespondAsync,
            new() { AcceptsSubject = _ => reading.Wait(Asking.Long) });
        var error = new GossipException("none", "");

        // If the machine stalls during a call, the caller rightly gives up on the responder.
        for (var round = 0; round < 10 && error.Code != GossipErrorCodes.RequestTimeout; round++)
        {
            await node.AskAsync(Topic, "x");
            reading.Reset();
            _clock.Skip(TimeSpan.FromSeconds(4));
            var brief = new GossipRequestOptions { Timeout = TimeSpan.FromMilliseconds(50) };
            await node.AskAsync(Topic, "x", brief).FailureAsync();
            error = await node.AskAsync(Topic, "x", brief).FailureAsync();
            reading.Set();
        }

        Assert.Equal(GossipErrorCodes.RequestTimeout, error.Code);
        await _cluster.StopAsync(node);
    }

    [Fact]
    public async Task A_reserved_code_is_logged_once_and_a_reply_of_an_unregistered_type_fails()
    {
        _cluster.Messages.Add<Item>("item");
        var node = await _cluster.StartAsync("a", null);
        await node.StartResponderAsync<string, Item>(Topic, (request, _) => request.Value == "gift"
            ? Task.FromResult<Item>(new Gift("tea", "red"))
            : throw new ResponderException(request.Value, "No."));

        for (var i = 0; i < 2; i++)
        {
            Assert.Equal("responder-failed", (await AskAsync("gift").FailureAsync()).Code);
            Assert.Equal("no-responder", (await AskAsync("no-responder").FailureAsync()).Code);
            await AskAsync("sku-unknown").FailureAsync();
        }

        Assert.Single(_logs.With("reserved code"));
        _cluster.Messages.Add<Gift>("gift");
        Assert.Equal(new Gift("tea", "red"), await AskAsync("gift"));

        Task<Item> AskAsync(string text) =>
            node.RequestAsync<string, Item>(Topic, text, Asking.Patient);
    }

    [Theory]
    [InlineData("list")]
    [InlineData("array")]
    [InlineData("interface")]
    public async Task A_collection_expression_is_sent_as_the_registered_collection(string name)
    {
        _cluster.Messages.Add<Item>("item");
        var node = await _cluster.StartAsync("a", null);
        await node.StartResponderAsync<string, IReadOnlyList<Item>>(
            Topic, (request, _) => Task.FromResult<IReadOnlyList<Item>>([new(request.Value)]));
        var advice = (await AskAsync().FailureAsync()).Message;

        _ = name switch
        {
            "list" => _cluster.Messages.Add<List<Item>>(name),
            "array" => _cluster.Messages.Add<Item[]>(name),
            _ => _cluster.Messages.Add<IReadOnlyList<Item>>(name),
        };

        Assert.Equal([new("tea")], await AskAsync());
        Assert.Contains("AddMessage<IReadOnlyList<Item>>", advice, StringComparison.Ordinal);

        Task<IReadOnlyList<Item>> AskAsync() =>
            node.RequestAsync<string, IReadOnlyList<Item>>(Topic, "tea", Asking.Patient);
    }

    [Fact]
    public async Task A_node_that_lacks_the_secret_of_its_peer_is_told_about_the_secret()
    {
        var member = await _cluster.StartAsync("member", options => options with
        {
            MemberSecretFile = Path.Combine(options.DataDirectory!, "member.secret"),
        });
        await member.EchoAsync(Topic, "member");
        var stranger = await _cluster.StartAsync("stranger", null, member);

        var error = await ProvokeAsync(stranger, "x", 1, "member-secret-file");

        Assert.Equal(GossipErrorCodes.NoResponder, error.Code);
    }

    /// <summary>
    /// Sends requests until one fails with a text. The timeout grows, because on a busy machine a
    /// short one can end before the request has met its fate.
    /// </summary>
    private static async Task<GossipException> ProvokeAsync(
        GossipNode caller, string request, int count, string text)
    {
        List<GossipException> errors = [];
        for (var seconds = 0.5; seconds < 20; seconds *= 1.5)
        {
            var options = new GossipRequestOptions { Timeout = TimeSpan.FromSeconds(seconds) };
            var results = await Task.WhenAll(Enumerable.Range(0, count).Select(
                _ => Record.ExceptionAsync(() => caller.AskAsync(Topic, request, options))));
            errors.AddRange(results.OfType<GossipException>());
            if (errors.Find(e => e.Message.Contains(text, StringComparison.Ordinal)) is { } found)
            {
                return found;
            }
        }

        throw new InvalidOperationException($"No error says '{text}'.", errors.LastOrDefault());
    }

    public record Item(string Name);

    public sealed record Gift(string Name, string Paper) : Item(Name);
}
