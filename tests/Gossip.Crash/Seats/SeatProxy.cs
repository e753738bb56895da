using System.Net;
using System.Net.Sockets;
using Gossip.Tests;

namespace Gossip.Crash;

/// <summary>The address that an instance advertises. It applies the faults of the links.</summary>
internal sealed class SeatProxy : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly CancellationTokenSource _stop = new();
    private readonly TcpListener _listener;
    private readonly IPEndPoint _target;
    private readonly Func<IEnumerable<SeatLinks.Condition>> _conditions;

    public SeatProxy(string target, Func<IEnumerable<SeatLinks.Condition>> conditions)
    {
        (_target, _conditions) = (IPEndPoint.Parse(target), conditions);
        _listener = new(IPEndPoint.Parse(Address));
        _listener.Start();

        // A failure only closes a connection, as it would without a proxy.
        _ = AcceptAsync();
    }

    public string Address { get; } = Ports.FindAddress();

    public void Dispose()
    {
        _stop.Cancel();
        _listener.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            _ = ForwardAsync(await _listener.AcceptTcpClientAsync(_stop.Token));
        }
    }

    private async Task ForwardAsync(TcpClient accepted)
    {
        using var near = accepted;
        using var far = new TcpClient { NoDelay = true };
        using var end = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        near.NoDelay = true;
        await far.ConnectAsync(_target, end.Token);
        await Task.WhenAny(
            CopyAsync(near.GetStream(), far.GetStream(), end.Token),
            CopyAsync(far.GetStream(), near.GetStream(), end.Token));
        await end.CancelAsync();
    }

    /// <summary>A silenced connection continues afterwards, as with retransmissions.</summary>
    private async Task CopyAsync(NetworkStream from, NetworkStream to, CancellationToken end)
    {
        var buffer = new byte[64 * 1024];
        while (await from.ReadAsync(buffer, end) is > 0 and var count)
        {
            var delay = _conditions().Select(condition => condition.Delay).DefaultIfEmpty().Max();
            await Task.Delay(delay, TimeProvider.System, end);
            while (_conditions().FirstOrDefault(condition => condition.IsBlocked) is { } block)
            {
                if (block.Resets)
                {
                    return;
                }

                await Task.Delay(PollInterval, TimeProvider.System, end);
            }

            await to.WriteAsync(buffer.AsMemory(0, count), end);
        }
    }
}
