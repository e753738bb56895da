using System.Net;
using System.Net.Sockets;

namespace Gossip.Host.Demo;

/// <summary>
/// TCP proxy in front of one node, which simulates a partition: a cut closes all connections, and
/// new ones are closed at once until it is healed.
/// </summary>
internal sealed class TcpProxy : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new();
    private readonly HashSet<TcpClient> _open = [];
    private readonly IPEndPoint _target;
    private readonly Task _accepting;
    private bool _isCut;

    public TcpProxy(IPEndPoint target)
    {
        _target = target;
        _listener.Start();
        _accepting = AcceptAsync();
    }

    public string Address => _listener.LocalEndpoint.ToString()!;

    public void Cut()
    {
        lock (_gate)
        {
            _isCut = true;
            CloseAll();
        }
    }

    public void Heal()
    {
        lock (_gate)
        {
            _isCut = false;
        }
    }

    public async ValueTask DisposeAsync()
    {
        // A stopped listener throws at the next accept, so the loop must end first.
        await _stop.CancelAsync();
        await _accepting;
        _listener.Stop();
        Cut();
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                var client = await _listener.AcceptTcpClientAsync(_stop.Token);
                _ = PassAsync(client);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException)
        {
            // Disposed: no more connections are accepted.
        }
    }

    private async Task PassAsync(TcpClient client)
    {
        using var near = client;
        using var far = new TcpClient();
        try
        {
            if (!Keep(near, far))
            {
                return;
            }

            await far.ConnectAsync(_target, _stop.Token);
            near.NoDelay = far.NoDelay = true;
            var (nearStream, farStream) = (near.GetStream(), far.GetStream());
            await Task.WhenAny(
                nearStream.CopyToAsync(farStream, _stop.Token),
                farStream.CopyToAsync(nearStream, _stop.Token));
        }
        catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException
            or OperationCanceledException)
        {
            // One side failed: the other is closed too.
        }
        finally
        {
            lock (_gate)
            {
                _open.Remove(near);
                _open.Remove(far);
            }
        }
    }

    private bool Keep(TcpClient near, TcpClient far)
    {
        lock (_gate)
        {
            return !_isCut && _open.Add(near) && _open.Add(far);
        }
    }

    private void CloseAll()
    {
        foreach (var client in _open)
        {
            client.Close();
        }

        _open.Clear();
    }
}
