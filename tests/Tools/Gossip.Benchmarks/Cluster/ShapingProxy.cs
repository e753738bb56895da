using System.Net;
using System.Net.Sockets;

namespace Gossip.Benchmarks.Cluster;

/// <summary>
/// A TCP proxy on loopback in front of one node. What the node receives takes one
/// <see cref="ShapedLine"/>, and what it sends takes another. It needs no privileges.
/// </summary>
internal sealed class ShapingProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly (ShapedLine In, ShapedLine Out) _lines;

    public ShapingProxy(ShapedLine toNode, ShapedLine fromNode)
    {
        _lines = (toNode, fromNode);
        _listener.Start();
        using (var free = new TcpListener(IPAddress.Loopback, 0))
        {
            free.Start();
            Node = (IPEndPoint)free.LocalEndpoint;
        }

        _ = AcceptAsync(_stop.Token);
    }

    /// <summary>The address that the node has to advertise.</summary>
    public string Address => $"{_listener.LocalEndpoint}";

    /// <summary>Where the node has to listen.</summary>
    public IPEndPoint Node { get; }

    /// <summary>The timestamp of the first connection; null before it.</summary>
    public long? FirstConnected { get; private set; }

    public void Dispose()
    {
        _stop.Cancel();
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync(CancellationToken stop)
    {
        while (true)
        {
            var peer = await _listener.AcceptSocketAsync(stop);
            FirstConnected ??= TimeProvider.System.GetTimestamp();
            _ = ServeAsync(peer, stop);
        }
    }

    private async Task ServeAsync(Socket accepted, CancellationToken stop)
    {
        using var peer = accepted;
        using var node = new Socket(Node.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            (peer.NoDelay, node.NoDelay) = (true, true);
            await node.ConnectAsync(Node, stop);
            Task[] directions =
            [
                _lines.In.ForwardAsync(peer, node, stop), _lines.Out.ForwardAsync(node, peer, stop),
            ];

            // If one direction fails, the other is not waited for.
            await await Task.WhenAny(directions);
            await Task.WhenAll(directions);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            // Closing both sockets passes the end on to the nodes.
        }
    }
}
