using System.Collections.Concurrent;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Features.Requests;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Wire;
using Gossip.TestKit;
using Gossip.Tests.Hostile;
using Gossip.Tests.Nodes;
using Envelope = Gossip.Actors.Features.Requests.Envelope;

namespace Gossip.Tests.Requests;

/// <summary>Which way a request takes, and what happens when its connection changes.</summary>
[Row("G39")]
[Slow]
public sealed class DirectRequestTests : IAsyncLifetime
{
    private const string Topic = "stock";

    private readonly Cluster _cluster = new();
    private readonly GatedHandler _handler = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _handler.Open();
        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_third_node_sees_a_request_only_if_it_has_to_relay_it(bool isDirect)
    {
        var third = await _cluster.StartRelayAsync(Topic);

        // Beside a direct route, a relayed offer could be the first to arrive.
        var node = await _cluster.StartAsync("responder", null, isDirect ? [] : [third]);
        var caller = await _cluster.StartAsync("caller", null, isDirect ? [third, node] : [third]);
        ConcurrentQueue<Message<string>> seen = [];
        await node.StartResponderAsync<string, string>(Topic, (request, _) =>
        {
            seen.Enqueue(request);
            return Task.FromResult("reply");
        });
        await caller.JoinRequestsAsync(Topic);
        await node.WaitForRoutesAsync(Topic, 1);
        await caller.WaitForRoutesAsync(Topic, isDirect ? 2 : 1);

        seen.Enqueue(await caller.RequestMessageAsync<string, string>(Topic, "1", Asking.Patient));
        seen.Enqueue(await caller.RequestMessageAsync<string, string>(Topic, "2", Asking.Patient));

        string[] authors = [$"{caller.Did}", $"{node.Did}"];
        Assert.Equal([.. authors, .. authors], seen.Select(message => message.Author));
        Assert.Equal(4, seen.DistinctBy(message => message.Id).Count());
        var published = await caller.ReadBodiesAsync(caller.RequestTopicOf(Topic).Name);
        Assert.Equal(isDirect ? [] : ["1", "reply", "2", "reply"], published.Where(t => t != ""));
    }

    [Fact]
    public async Task A_request_on_one_node_is_copied_and_not_published()
    {
        var node = await _cluster.StartAsync("node", null);
        await node.StartResponderAsync<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>(
            Topic, (request, _) => Task.FromResult(request.Value));
        var buffer = "text"u8.ToArray();

        var reply = await node.RequestAsync<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>(
            Topic, buffer, Asking.Patient);
        Array.Clear(buffer);

        Assert.Equal("text"u8.ToArray(), reply.ToArray());
        Assert.DoesNotContain("text", await node.ReadBodiesAsync(node.RequestTopicOf(Topic).Name));
    }

    [Fact]
    public async Task A_reply_survives_a_reconnect_and_its_request_is_not_started_again()
    {
        await using var cluster = await TestCluster.StartAsync(2);
        var (caller, node) = (cluster[0].Node, cluster[1].Node);
        var responder = await node.StartResponderAsync<string, string>(
            Topic, _handler.RespondAsync, new() { LeaveTimeout = Asking.Long });
        await caller.JoinRequestsAsync(Topic);
        await node.WaitForRoutesAsync(Topic, 1);
        var held = caller.AskAsync(Topic, GatedHandler.Slow);
        await _handler.WaitUntilHeldAsync();

        cluster.Partition(0);
        await node.WaitForRoutesAsync(Topic, 0);
        _handler.Open();
        await responder.DisposeAsync();
        await caller.StartResponderAsync<string, string>(Topic, _handler.RespondAsync);
        cluster.Heal();

        Assert.Equal("gated:slow", await held);
        Assert.Equal([GatedHandler.Slow], _handler.Started);
    }

    [Fact]
    public async Task The_end_of_a_responder_counts_only_on_the_way_that_a_request_took()
    {
        var node = await _cluster.StartAsync("node", null);
        await node.StartResponderAsync<string, string>(Topic, _handler.RespondAsync);
        var held = node.AskAsync(Topic, GatedHandler.Slow);
        await _handler.WaitUntilHeldAsync();
        var recipient = node.Requests.Routes.FindRecipient(node.RequestTopicOf(Topic).Id);
        var channel = Assert.IsType<RequestChannel>(recipient);
        var number = node.Requests.Responders.Single().NumberIn(channel)!.Value;
        var gone = new Envelope(EnvelopeKind.Gone, number, 0, 0);

        channel.Caller.Receive(new(channel, gone, gone.Wrap(), node.Did, time: 0));
        _handler.Open();

        await held;
        Assert.Equal([GatedHandler.Slow], _handler.Started);
    }

    [Fact]
    public async Task A_relay_is_used_while_the_direct_route_delivers_nothing()
    {
        var relay = await _cluster.StartRelayAsync(Topic);
        var node = await _cluster.StartAsync("responder", null, relay);
        var caller = await _cluster.StartAsync("caller", null, relay);
        await node.EchoAsync(Topic, "echo");
        await caller.JoinRequestsAsync(Topic);
        await relay.WaitForRoutesAsync(Topic, 2);
        var (routes, requests) = (node.Requests.Routes, node.RequestTopicOf(Topic).Id);
        var known = relay.Requests.Routes.In(requests).Single(route => route.Node == caller.Did);

        routes.Attach(requests, caller.Did, known.Instance, new(routes, ActorRefs.Nobody));

        Assert.Equal("echo:x", await caller.AskAsync(Topic, "x"));
    }

    [Fact]
    public async Task A_request_whose_subject_has_moved_does_not_wait_for_a_busy_handler()
    {
        var node = await _cluster.StartAsync("node", null);
        var accepts = true;
        var options = new ResponderOptions { MaxConcurrency = 1, AcceptsSubject = _ => accepts };
        await node.StartResponderAsync<string, string>(Topic, _handler.RespondAsync, options);
        var held = node.AskAsync(Topic, GatedHandler.Slow);
        await _handler.WaitUntilHeldAsync();

        accepts = false;
        await node.EchoAsync(Topic, "other");

        Assert.Equal("other:x", await node.AskAsync(Topic, "x"));
        Assert.False(held.IsCompleted);
        _handler.Open();
        await held;
    }

    [Fact]
    public async Task Large_requests_and_replication_share_a_full_window()
    {
        var node = await _cluster.StartAsync("responder", WithSmallWindow);
        var caller = await _cluster.StartAsync("caller", WithSmallWindow, node);
        await node.EchoAsync(Topic, "echo");
        var texts = Enumerable.Range(0, 48).Select(n => $"{n}".PadRight(200_000)).ToList();

        var replies = Task.WhenAll(texts.Select(text => caller.AskAsync(Topic, text)));
        await Task.WhenAll(texts.Select(text => Cluster.PublishAsync(caller, text)));

        Assert.Equal(texts.Select(text => $"echo:{text}"), await replies);
        await Cluster.ConvergeAsync(texts.Count, caller, node);

        static GossipOptions WithSmallWindow(GossipOptions options) =>
            options with { Sizes = new() { CreditBytes = WireLimits.FrameBytesMin } };
    }

    [Fact]
    public async Task Direct_messages_in_an_ordinary_topic_end_the_session()
    {
        var node = await _cluster.StartAsync("node", null);
        await using var peer = await MeetAsync(node);

        await peer.SayAsync(ProbeIn(HostilePeer.Topic));

        Assert.Equal(GoodbyeCode.Unexpected, await peer.EndAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_a_member_can_send_direct_messages_in_a_public_topic(bool isMember)
    {
        var node = await _cluster.StartAsync(
            "node", all => isMember ? all : all with { Members = [Protocol.Some.Author(1)] });
        await node.EchoAsync(Topic, "echo");
        var requests = node.RequestTopicOf(Topic).Id;
        await using var peer = await MeetAsync(node);
        peer.Names!.Learn(requests);

        await peer.SayAsync(
            new GossipMessage.Subscribe(peer.Names.TokenOf(requests)), ProbeIn(requests));
        await peer.FlushAsync();

        Assert.Equal(isMember ? 1 : 0, node.Requests.Routes.In(requests).Length);
    }

    private static Task<HostilePeer> MeetAsync(GossipNode node) => HostilePeer.MeetAsync(
        node.Address!,
        with: hello => hello with { Level = ProtocolLimits.Level });

    private static GossipMessage.DirectMessages ProbeIn(TopicId topic)
    {
        var probe = new Envelope(EnvelopeKind.Probe, From: 1, To: 0, Call: 0).Wrap();
        return new(topic, First: 1, PayloadCodec.Encode([probe]), Received: 0, WantsAck: false);
    }
}
