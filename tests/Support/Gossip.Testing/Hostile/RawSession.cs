using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;
using AkkaAddress = Akka.Actor.Address;

namespace Gossip.Tests.Hostile;

/// <summary>
/// A session with a node without an actor system of its own: frames go to the node's session actor,
/// and come from it, over a connection in our own hands.
/// </summary>
internal sealed class RawSession : IConnection
{
    /// <summary>
    /// A node's heartbeats leave only two seconds of the default idle timeout. After a stall of the
    /// machine, the test would stop reading, as if the node had closed the connection.
    /// </summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(5);

    private const int GrantBytes = 256 * 1024;

    private readonly IConnection _connection;
    private readonly string _self;
    private readonly SemaphoreSlim _writing = new(1);
    private readonly EnvelopeTable _envelopes = new();
    private string _recipient;
    private long _received;

    private RawSession(IConnection connection, AkkaAddress self, AkkaAddress node)
    {
        _connection = connection;
        _self = PathAt(self, "raw-1");
        _recipient = PathAt(node, "accept");
    }

    /// <summary>Of the node's session actor, once it has answered.</summary>
    public string Recipient => _recipient;

    /// <summary>As which actor this peer speaks.</summary>
    public string Self => _self;

    /// <summary>Whether it gives the node's window back for what it has read.</summary>
    public bool Grants { get; set; } = true;

    public Did Peer => _connection.Peer;

    public string RemoteAddress => _connection.RemoteAddress;

    public static TcpTransport CreateTransport(P256Signer keys, GossipLimitOptions? sizes = null) =>
        new(
            keys, RigDefaults.Times with { IdleTimeout = IdleTimeout }, sizes ?? new(),
            TimeProvider.System);

    /// <summary>As a peer that nobody can dial.</summary>
    /// <exception cref="TransportException">The node does not take it.</exception>
    public static async Task<RawSession> OpenAsync(
        ITransport transport, P256Signer keys, string address, CancellationToken stop)
    {
        var self = new LocalGreeting(
            keys.Self, "", RandomNumberGenerator.GetInt32(1, ushort.MaxValue));
        var connection = await transport.DialAsync(address, stop);
        try
        {
            var greeting = await Greeting.ExchangeAsync(
                connection, self, new([], null, isOpen: false), stop);
            await connection.SendAsync(
                [RemotePduWriter.Associate(self.Address, self.Process)], stop);
            return new(connection, self.Address, greeting.Address);
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    /// <summary>As a peer that a node has dialed. Receive before you send.</summary>
    public static async Task<RawSession> AcceptAsync(
        IListener listener, P256Signer keys, CancellationToken stop)
    {
        var self = new LocalGreeting(keys.Self, listener.Address, 1);
        var connection = await listener.AcceptAsync(stop);
        var greeting = await Greeting.ExchangeAsync(
            connection, self, new([], null, isOpen: false), isAccepted: true, stop);
        await connection.SendAsync([RemotePduWriter.Associate(self.Address, self.Process)], stop);
        return new(connection, self.Address, greeting.Address);
    }

    /// <summary>Of an actor below the sessions of a node.</summary>
    public static string PathAt(AkkaAddress node, string name) =>
        $"{node.WithProtocol("akka." + node.Protocol)}/user/gossip/sessions/{name}";

    public async ValueTask SendAsync(
        IReadOnlyList<OutboundFrame> frames, CancellationToken stop)
    {
        foreach (var frame in frames)
        {
            await TellAsync("Raw", frame.Join(), stop);
        }
    }

    /// <summary>The next frame that the node's session tells; null when it ends.</summary>
    public async ValueTask<ReadOnlyMemory<byte>?> ReceiveAsync(CancellationToken stop)
    {
        while (await _connection.ReceiveAsync(stop) is { } frame)
        {
            var pdu = RemotePdu.Read(_envelopes.Expand(frame));
            if (!pdu.IsSessionMessage)
            {
                continue;
            }

            var body = await _connection.ReceiveAsync(stop);
            _recipient = Encoding.UTF8.GetString(pdu.Sender.Span);
            switch (Encoding.UTF8.GetString(pdu.Manifest.Span))
            {
                case SessionMessage.End:
                    return null;
                case SessionMessage.WindowUpdate:
                    break;
                default:
                    await GrantAsync(Signal.Frame.CostOf(body!.Value), stop);
                    return body;
            }
        }

        return null;
    }

    /// <summary>Whatever frames it likes, one after the other.</summary>
    public ValueTask SendRawAsync(params byte[][] frames) => _connection.SendAsync(
        [.. frames.Select(frame => (ReadOnlyMemory<byte>)frame)], CancellationToken.None);

    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private async Task GrantAsync(int bytes, CancellationToken stop)
    {
        _received += bytes;
        if (_received >= GrantBytes && Grants)
        {
            var update = new byte[sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(update, _received);
            _received = 0;
            await TellAsync(SessionMessage.WindowUpdate, update, stop);
        }
    }

    private async Task TellAsync(string name, ReadOnlyMemory<byte> body, CancellationToken stop)
    {
        await _writing.WaitAsync(stop);
        try
        {
            await _connection.SendAsync(
                [RemotePduWriter.Envelope(_recipient, _self, name), body], stop);
        }
        finally
        {
            _writing.Release();
        }
    }
}
