using System.Threading.Channels;
using Akka.Remote.Transport;
using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Transport;
using Gossip.Tests.Hostile;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Remoting;

/// <summary>
/// Two nodes that dial each other at once have two connections. Akka.Remote then takes messages by
/// the one that the peer dialled; a peer that writes by the other would never be heard.
/// </summary>
public sealed class TwoConnectionsTests : IAsyncLifetime
{
    private static readonly GossipOptions Options = new() { Times = RigDefaults.Times };
    private static readonly Membership Members = new([], null, isOpen: false);

    private readonly MemoryNetwork _network = new();
    private readonly P256Signer _keys = P256Signer.Generate();
    private readonly P256Signer _peerKeys = P256Signer.Generate();
    private MemoryTransport _peer = null!;
    private IListener _peerListener = null!;
    private LocalGreeting _peerGreeting = null!;
    private PeerConnections _node = null!;

    public async Task InitializeAsync()
    {
        var transport = Transport(_keys, "node:1");
        var listener = await transport.ListenAsync("node:1", default);
        _node = new(
            transport, listener, new(_keys.Self, listener.Address, 1), Members, Options,
            new(TimeProvider.System));
        _peer = Transport(_peerKeys, "peer:1");
        _peerListener = await _peer.ListenAsync("peer:1", default);
        _peerGreeting = new(_peerKeys.Self, _peerListener.Address, 1);
    }

    public async Task DisposeAsync()
    {
        await _node.CloseAsync();
        await _node.Listener!.DisposeAsync();
        await _peerListener.DisposeAsync();
        _keys.Dispose();
        _peerKeys.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_connection_ends_when_its_messages_are_not_taken(bool isDialedFirst)
    {
        var other = isDialedFirst ? null : await AcceptAsync(uid: 7);
        var dialed = await DialAsync(uid: 7);
        other ??= await AcceptAsync(uid: 7);

        await dialed.TellAsync();

        Assert.IsType<Disassociated>(await dialed.HearAsync());
        await other.TellAsync();
        Assert.IsType<InboundPayload>(await other.HearAsync());
    }

    /// <summary>The connection of a peer that lost its power may seem open for a while.</summary>
    [Fact]
    public async Task A_connection_of_an_earlier_process_takes_nothing_from_the_next()
    {
        await AcceptAsync(uid: 7);
        var dialed = await DialAsync(uid: 8);

        await dialed.TellAsync();

        Assert.IsType<InboundPayload>(await dialed.HearAsync());
    }

    private MemoryTransport Transport(P256Signer keys, string home) => new(
        _network, home, keys.Self, Options.Times, Options.Sizes, TimeProvider.System);

    private async Task<Ends> DialAsync(long uid)
    {
        var dialing = _node.AssociateAsync(_peerGreeting.Address, default);
        return await AssociateAsync(await _peerListener.AcceptAsync(default), dialing, uid);
    }

    private async Task<Ends> AcceptAsync(long uid)
    {
        var connection = await _peer.DialAsync(_node.Listener!.Address, default);
        var accepting = _node.AcceptAsync(
            await _node.Listener.AcceptAsync(default), default);
        return await AssociateAsync(connection, accepting, uid);
    }

    private async Task<Ends> AssociateAsync(
        IConnection connection, Task<Association> opening, long uid)
    {
        await Greeting.ExchangeAsync(connection, _peerGreeting, Members, default);
        var ends = new Ends(connection, _node, _peerGreeting);
        var association = await opening;
        association.Start();
        association.ReadHandlerSource.SetResult(ends);
        await connection.SendAsync(
            [RemotePduWriter.Associate(_peerGreeting.Address, uid)], default);
        Assert.IsType<InboundPayload>(await ends.HearAsync());
        return ends;
    }

    /// <summary>The peer's end of a connection, and what Akka.Remote hears at the node's.</summary>
    private sealed class Ends(IConnection connection, PeerConnections node, LocalGreeting peer)
        : IHandleEventListener
    {
        private readonly Channel<IHandleEvent> _heard = Channel.CreateUnbounded<IHandleEvent>();

        public void Notify(IHandleEvent ev) => _heard.Writer.TryWrite(ev);

        public async Task<IHandleEvent> HearAsync() =>
            await _heard.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(20));

        public ValueTask TellAsync() => connection.SendAsync(
            [
                RemotePduWriter.Envelope(
                    RawSession.PathAt(node.Self, "accept"),
                    RawSession.PathAt(peer.Address, "raw-1"),
                    "Hello"),
                new byte[] { 1 },
            ],
            default);
    }
}
