using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Wire;
using Gossip.Tests.Hostile;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Remoting;

/// <summary>
/// Anybody may tell a node's session actors the messages of sessions, in its own name. Nothing else
/// of a node's actor system can be reached, but by members.
/// </summary>
[Row("G18")]
[Slow]
public sealed class StrangerTests : IAsyncLifetime
{
    /// <summary>Akka's serializer of strings.</summary>
    private const int Strings = 17;

    /// <summary>Akka's serializer of its own messages, a PoisonPill for one.</summary>
    private const int Misc = 16;

    private static readonly GossipLimitOptions Sizes = new();

    private readonly Cluster _cluster = new();
    private readonly P256Signer _member = P256Signer.Generate();
    private readonly TaskCompletionSource<object> _told = new();
    private GossipNode _node = null!;

    public async Task InitializeAsync()
    {
        _node = await _cluster.StartAsync("node", o => o with { Members = [_member.Self] });
        _node.System.ActorOf(Props.Create(() => new Probe(_told)), "probe");
    }

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _member.Dispose();
    }

    [Theory]
    [InlineData("/user/probe")]
    [InlineData("/user/gossip")]
    [InlineData("/user/gossip/sessions")]
    [InlineData("/user/gossip/sessions/")]
    [InlineData("/user/gossip/topics/news")]
    [InlineData("/user/gossip/sessions/../topics/news")]
    [InlineData("/user/gossip/sessions/accept/../../../probe")]
    [InlineData("/temp/1")]
    [InlineData("/system/cluster/core/daemon")]
    [InlineData("/")]
    public async Task A_strangers_session_message_reaches_no_other_actor(string path)
    {
        await using var stranger = await OpenAsync(P256Signer.Generate());
        await stranger.SendRawAsync(
            RemotePduWriter.Envelope(At(path), stranger.Self, "Hello"), [1]);
        await DroppedAsync();
        await IsServedAsync(stranger);
        Assert.False(_told.Task.IsCompleted);
    }

    [Theory]
    [InlineData("/user/probe", Strings, "S")]
    [InlineData("/user/gossip/sessions/accept", Strings, "S")]
    [InlineData("/user/gossip/sessions/accept", Misc, "P")]
    [InlineData("/user/gossip/sessions/accept", Misc, "ID")]
    public async Task A_strangers_other_messages_reach_nobody(
        string path, int serializer, string manifest)
    {
        await using var stranger = await OpenAsync(P256Signer.Generate());
        await stranger.SendRawAsync(RemotePduWriter.Envelope(
            At(path), stranger.Self, manifest, "hi"u8.ToArray(), serializer));
        await DroppedAsync();
        await IsServedAsync(stranger);
        Assert.False(_told.Task.IsCompleted);
    }

    [Fact]
    public async Task A_member_reaches_other_actors_and_cannot_stop_them()
    {
        await using var member = await OpenAsync(_member);
        await member.SendRawAsync(RemotePduWriter.Envelope(
            At("/user/probe"), member.Self, "P", [], Misc));
        await DroppedAsync();
        await member.SendRawAsync(RemotePduWriter.Envelope(
            At("/user/probe"), member.Self, "S", "hi"u8.ToArray(), Strings));
        Assert.Equal("hi", await _told.Task.WaitAsync(TimeSpan.FromSeconds(20)));
    }

    [Fact]
    public async Task A_message_that_wants_an_acknowledgement_is_dropped()
    {
        await using var stranger = await OpenAsync(P256Signer.Generate());
        await stranger.SendRawAsync(
            RemotePduWriter.Envelope(stranger.Recipient, stranger.Self, "Hello", sequence: 2), [1]);
        await DroppedAsync();
        await IsServedAsync(stranger);
    }

    /// <summary>
    /// Akka.Remote 1.5.75 sends so after each reconnection. Where a Subscribe was dropped for it,
    /// two nodes stayed connected and never compared.
    /// </summary>
    [Fact]
    public async Task A_message_that_acknowledges_nothing_reaches_its_session()
    {
        await using var stranger = await OpenAsync(P256Signer.Generate());
        await stranger.SendRawAsync(
            RemotePduWriter.Envelope(stranger.Recipient, stranger.Self, "Ping", acknowledged: -1),
            MessageCodec.Encode(new GossipMessage.Ping(1), null));
        Assert.NotNull(await stranger.ReceiveAsync(default));
        Assert.Equal(0, _node.Status().Counters["messages-dropped"]);
    }

    [Fact]
    public async Task An_envelope_in_a_slot_is_filtered_each_time_that_it_is_used()
    {
        await using var stranger = await OpenAsync(P256Signer.Generate());
        var envelope = RemotePduWriter.Envelope(At("/user/probe"), stranger.Self, "Hello");

        await stranger.SendRawAsync([0, 7, .. envelope], [1], [0, 7], [1]);

        await IsServedAsync(stranger);
        Assert.Equal(2, _node.Status().Counters["messages-dropped"]);
        Assert.False(_told.Task.IsCompleted);
    }

    [Fact]
    public async Task A_peer_that_puts_a_heartbeat_into_a_slot_is_disconnected()
    {
        await using var stranger = await OpenAsync(P256Signer.Generate());
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));

        // The node would answer the ping, if it read that far.
        await stranger.SendRawAsync(
            [0, 7, 0x12, 0x02, 0x08, 0x03],
            RemotePduWriter.Envelope(stranger.Recipient, stranger.Self, "Ping"),
            MessageCodec.Encode(new GossipMessage.Ping(1), null));

        Assert.Null(await stranger.ReceiveAsync(patience.Token));
    }

    [Fact]
    public async Task Nobody_speaks_in_the_name_of_another_node()
    {
        await using var stranger = await OpenAsync(P256Signer.Generate());
        var other = RawSession.PathAt(
            RemoteAddress.Of(_member.Self, "127.0.0.1:9", 1), "raw-1");
        await stranger.SendRawAsync(
            RemotePduWriter.Envelope(stranger.Recipient, other, "Hello"), [1]);
        await DroppedAsync();
        await IsServedAsync(stranger);
    }

    [Fact]
    public async Task Nobody_speaks_to_the_session_of_another_peer()
    {
        await using var honest = await HostilePeer.MeetAsync(_node);
        await using var stranger = await OpenAsync(P256Signer.Generate());
        var goodbye = new GossipMessage.Goodbye(GoodbyeCode.Leaving, "in your name");
        await stranger.SendRawAsync(
            RemotePduWriter.Envelope(honest.Session, stranger.Self, "Goodbye"),
            MessageCodec.Encode(goodbye, null));
        await Cluster.UntilAsync(
            () => Task.FromResult(_node.Status().Counters["refused.identity-wrong"] == 1),
            () => "It was not refused.");
        await honest.FlushAsync();
        Assert.False(honest.IsEnded);
    }

    [Fact]
    public async Task Who_claims_the_address_of_another_node_is_disconnected()
    {
        var transport = RawSession.CreateTransport(P256Signer.Generate());
        await using var connection = await transport.DialAsync(_node.Address!, default);
        var greeting = await Greeting.ExchangeAsync(
            connection, new(connection.Peer, "", 1), new([], null, isOpen: false), default);
        await connection.SendAsync(
            [RemotePduWriter.Associate(RemoteAddress.Of(_member.Self, "127.0.0.1:9", 1), 1)],
            default);
        Assert.Null(await connection.ReceiveAsync(default));
        Assert.NotNull(greeting);
    }

    private Task<RawSession> OpenAsync(P256Signer keys) =>
        RawSession.OpenAsync(RawSession.CreateTransport(keys), keys, _node.Address!, default);

    private string At(string path) =>
        $"akka.gossip://gossip@{RemoteAddress.Of(_node.Did, _node.Address!, 1).Host}:"
        + $"{_node.Address!.Split(':')[1]}{path}";

    private Task DroppedAsync() => Cluster.UntilAsync(
        () => Task.FromResult(_node.Status().Counters["messages-dropped"] == 1),
        () => $"{_node.Status().Counters["messages-dropped"]} messages were dropped, not 1.");

    /// <summary>The node goes on with this very connection: it gets a session.</summary>
    private static async Task IsServedAsync(RawSession peer)
    {
        var hello = new GossipMessage.Hello(
            ProtocolLimits.ProtocolVersion, "other", peer.Peer, 1, new(1), "", Sizes.FrameBytesMax);
        await peer.SendAsync([MessageCodec.Encode(hello, null)], default);
        var frame = await peer.ReceiveAsync(default);
        var read = MessageCodec.Decode(frame!.Value, null, Sizes);
        Assert.IsType<GossipMessage.Hello>(Assert.IsType<DecodeResult.Read>(read).Message);
    }

    private sealed class Probe : ReceiveActor
    {
        public Probe(TaskCompletionSource<object> told) => ReceiveAny(told.SetResult);
    }
}
