using System.Net;
using System.Net.Sockets;

namespace Gossip.Mqtt.Tests.Bridges;

/// <summary>A loopback port that leads to a listener only while a test has plugged it in.</summary>
internal sealed class Cable : IDisposable
{
    private readonly TcpListener _port = new(IPAddress.Loopback, 0);
    private Socket[] _ends = [];

    public Cable() => _port.Start();

    public EndPoint Address => _port.LocalEndpoint;

    /// <summary>Waits for the next connection, and leads it to an address.</summary>
    public async Task PlugAsync(Uri address)
    {
        var near = await _port.AcceptSocketAsync().WaitAsync(Brokers.Patience);
        var far = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        _ends = [near, far];
        await far.ConnectAsync(address.Host, address.Port);
        _ = CopyAsync(near, far);
        _ = CopyAsync(far, near);
    }

    public void Cut() => Array.ForEach(_ends, end => end.Dispose());

    public void Dispose()
    {
        Cut();
        _port.Dispose();
    }

    private static async Task CopyAsync(Socket from, Socket to)
    {
        to.NoDelay = true;
        await using var input = new NetworkStream(from);
        await using var output = new NetworkStream(to);
        await input.CopyToAsync(output).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing
            | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }
}
