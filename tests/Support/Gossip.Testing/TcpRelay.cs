using System.Net;
using System.Net.Sockets;

namespace Gossip.Tests;

/// <summary>Forwards the connections to a loopback port, and lets its owner hold up their bytes.
/// </summary>
internal sealed class TcpRelay : IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly TcpListener _listener;
    private readonly Func<Route> _chooseRoute;

    /// <param name="chooseRoute">Is called once for each new connection.</param>
    public TcpRelay(Func<Route> chooseRoute)
    {
        _chooseRoute = chooseRoute;
        _listener = new(Address);
        _listener.Start();

        // A failure only closes a connection, as it would without a relay.
        _ = AcceptAsync();
    }

    /// <summary>
    /// Completes when the bytes may be forwarded, or with false to close the connection. No bytes
    /// mean that one end has closed it.
    /// </summary>
    public delegate Task<bool> Gate(ReadOnlyMemory<byte> bytes, CancellationToken end);

    public IPEndPoint Address { get; } = IPEndPoint.Parse(Ports.FindAddress());

    public void Dispose()
    {
        _stop.Cancel();
        _listener.Dispose();
    }

    private static async Task CopyAsync(Socket from, Socket to, Gate gate, CancellationToken end)
    {
        var buffer = new byte[64 * 1024];
        while (true)
        {
            var bytes = buffer.AsMemory(0, await ReceiveAsync(from, buffer, end));
            if (!await gate(bytes, end) || bytes.IsEmpty)
            {
                return;
            }

            await to.SendAsync(bytes, end);
        }
    }

    /// <summary>A reset counts as a close, so that the gate can hide both.</summary>
    private static async Task<int> ReceiveAsync(Socket from, byte[] buffer, CancellationToken end)
    {
        try
        {
            return await from.ReceiveAsync(buffer, end);
        }
        catch (SocketException)
        {
            return 0;
        }
    }

    private static Socket CreateSocket(EndPoint target) => target is IPEndPoint
        ? new(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }
        : new(target.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);

    private async Task AcceptAsync()
    {
        while (true)
        {
            _ = ForwardAsync(await _listener.AcceptSocketAsync(_stop.Token));
        }
    }

    private async Task ForwardAsync(Socket accepted)
    {
        var (target, gate) = _chooseRoute();
        using var near = accepted;
        using var far = CreateSocket(target);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        near.NoDelay = true;
        await far.ConnectAsync(target, end.Token);
        await Task.WhenAny(
            CopyAsync(near, far, gate, end.Token), CopyAsync(far, near, gate, end.Token));
        await end.CancelAsync();
    }

    internal sealed record Route(EndPoint Target, Gate Gate);
}
