using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Gossip.Tests.Transport.Quic;

/// <summary>Forwards the datagrams of one client to a server, as a NAT does.</summary>
internal sealed class UdpRelay : IDisposable
{
    private readonly UdpClient _inside = new(new IPEndPoint(IPAddress.Loopback, 0));
    private readonly IPEndPoint _server;
    private volatile UdpClient _outside;
    private volatile IPEndPoint? _client;

    public UdpRelay(string server)
    {
        _server = IPEndPoint.Parse(server);
        _outside = Open(IPAddress.Loopback);
        _ = ForwardAsync(_inside, datagram =>
        {
            _client = datagram.RemoteEndPoint;
            Sent.Enqueue(datagram.Buffer);
            Send(datagram.Buffer);
        });
    }

    public string Address => $"{_inside.Client.LocalEndPoint}";

    /// <summary>The datagrams of the client.</summary>
    public ConcurrentQueue<byte[]> Sent { get; } = [];

    /// <summary>Whether the client never hears from the server.</summary>
    public bool DropsAnswers { get; init; }

    /// <summary>Forgets the mapping, so that the client appears at another address.</summary>
    public void Rebind(IPAddress address)
    {
        using var old = _outside;
        _outside = Open(address);
    }

    public void Send(byte[] datagram) => _outside.Send(datagram, _server);

    public void Dispose()
    {
        _inside.Dispose();
        _outside.Dispose();
    }

    private static async Task ForwardAsync(UdpClient socket, Action<UdpReceiveResult> forward)
    {
        while (socket.Client is not null)
        {
            try
            {
                forward(await socket.ReceiveAsync());
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // A datagram is lost while the mapping changes.
            }
        }
    }

    private UdpClient Open(IPAddress address)
    {
        var outside = new UdpClient(new IPEndPoint(address, 0));
        _ = ForwardAsync(outside, answer =>
        {
            if (!DropsAnswers)
            {
                _inside.Send(answer.Buffer, _client);
            }
        });
        return outside;
    }
}
