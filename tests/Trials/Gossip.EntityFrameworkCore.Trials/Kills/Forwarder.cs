using System.Net;
using System.Net.Sockets;

namespace Gossip.EntityFrameworkCore.Trials;

/// <summary>Forwards the connections to one instance, so that the trial can cut them.</summary>
internal sealed class Forwarder : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private volatile TaskCompletionSource _cut = new();

    public Forwarder(string target)
    {
        Target = target;
        _listener.Start();
        _ = AcceptAsync();
    }

    public string Target { get; }

    public string Address => $"{_listener.LocalEndpoint}";

    public void Cut() => _cut.TrySetResult();

    public void Heal() => _cut = new();

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        while (true)
        {
            // A failure only closes the connection, as it would without a forwarder.
            _ = ForwardAsync(await _listener.AcceptTcpClientAsync(), _cut.Task);
        }
    }

    private async Task ForwardAsync(TcpClient accepted, Task cut)
    {
        using var from = accepted;
        using var to = new TcpClient { NoDelay = true };
        from.NoDelay = true;
        await to.ConnectAsync(IPEndPoint.Parse(Target));
        await Task.WhenAny(
            cut,
            from.GetStream().CopyToAsync(to.GetStream()),
            to.GetStream().CopyToAsync(from.GetStream()));
    }
}
