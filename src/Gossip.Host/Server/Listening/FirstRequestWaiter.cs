using System.Net.Sockets;
using Gossip.AspNetCore.Api;
using Gossip.Host.Configuration;

namespace Gossip.Host.Server;

/// <summary>
/// Waits for the first request of a new connection. Sockets are polled; nothing is awaited or
/// registered for them: what .NET sets up for a socket that waits is kilobytes with finalizers, and
/// collecting thousands of them a second makes every request wait.
/// </summary>
internal sealed class FirstRequestWaiter(
    ApiSettings settings, ApiRefusals refusals, TimeProvider time)
{
    /// <summary>
    /// First pause between two polls of a connection. A normal request arrives in one packet or
    /// two; slower connections are polled ever less often.
    /// </summary>
    private static readonly TimeSpan PauseFirst = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);
    private const int PauseGrowth = 4;

    private static readonly byte[] TooSlow =
        [.. "HTTP/1.1 408 Request Timeout\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"u8];

    private readonly bool _isTls = settings.Certificate is not null;
    private readonly int _bodyBytes = FirstRequestSize.BodyBytes(settings);

    // One for all connections: the scheduler that runs this runs one task at a time.
    private readonly byte[] _begun = new byte[KestrelSettings.HeadBytesMax(settings)];

    /// <summary>
    /// Returns whether a request has arrived, which is left in the socket. False: the connection
    /// was closed, was evicted or took too long.
    /// </summary>
    /// <exception cref="SocketException">The connection was closed meanwhile.</exception>
    /// <exception cref="ObjectDisposedException">The connection was evicted meanwhile.</exception>
    public async Task<bool> WaitAsync(
        Socket socket, Connections.Open open, CancellationToken stop)
    {
        var (started, limit) =
            (time.GetTimestamp(), _isTls ? settings.TlsTimeout : settings.HeadTimeout);
        var (seen, needed) = (0, (long?)null);
        for (var pause = PauseFirst; !open.IsGone;)
        {
            var here = socket.Available;
            if (here == 0 && socket.Poll(0, SelectMode.SelectRead) && socket.Available == 0)
            {
                return false;
            }

            if (needed is null && here > seen)
            {
                seen = socket.Receive(_begun, SocketFlags.Peek);
                needed = Needed(_begun.AsSpan(0, seen));
                if (needed is not null && !_isTls)
                {
                    // The head is complete: the time for the body starts now.
                    (started, limit) = (time.GetTimestamp(), settings.RateGrace);
                }
            }

            if (needed <= here)
            {
                return true;
            }

            var left = limit - time.GetElapsedTime(started);
            if (left <= TimeSpan.Zero)
            {
                refusals.Count(ApiLimit.Slow);
                TellTooSlow(socket);
                return false;
            }

            // Timers count whole milliseconds: a part of one would not wait at all.
            var wait = Math.Ceiling(Math.Min(pause.TotalMilliseconds, left.TotalMilliseconds));
            await Task.Delay(TimeSpan.FromMilliseconds(wait), time, stop);
            pause = pause * PauseGrowth < PauseMax ? pause * PauseGrowth : PauseMax;
        }

        return false;
    }

    private long? Needed(ReadOnlySpan<byte> begun) => begun.Length == _begun.Length ? begun.Length
        : _isTls ? FirstRequestSize.BytesOfTls(begun)
        : FirstRequestSize.BytesOfHttp(begun, _bodyBytes);

    /// <summary>Answers 408, except over TLS or when the connection has sent nothing.</summary>
    private void TellTooSlow(Socket socket)
    {
        if (!_isTls && socket.Available > 0)
        {
            // Closing a socket with unread bytes resets it, and the answer would be lost.
            socket.Receive(_begun);
            socket.Send(TooSlow);
        }
    }
}
