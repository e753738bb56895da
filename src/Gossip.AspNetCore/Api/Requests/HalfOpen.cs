using System.Net.Sockets;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Aborts a stream within 10 s when its reader vanished without closing it (a cut line, a power
/// failure); TCP alone takes a quarter of an hour. A slow reader keeps its stream.
/// </summary>
internal static class HalfOpen
{
    private const int SilenceMilliseconds = 8000;

    /// <summary>Linux: the option TCP_INFO, and the offsets of two of its fields.</summary>
    private const int TcpInfo = 11;
    private const int Retransmits = 2;
    private const int LastAcknowledgement = 56;

    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1);

    /// <summary>Watches a stream's connection until the result is disposed.</summary>
    public static IDisposable? Watch(HttpContext context, TimeProvider time)
    {
        if (context.Features.Get<IHttpMinResponseDataRateFeature>() is { } rate)
        {
            rate.MinDataRate = null;
        }

        if (context.Features.Get<IConnectionSocketFeature>()?.Socket
            is not { AddressFamily: not AddressFamily.Unix } socket)
        {
            return null;
        }

        Question(socket);
        return time.CreateTimer(
            _ =>
            {
                if (IsUnanswered(socket))
                {
                    context.Abort();
                }
            },
            null, LookInterval, LookInterval);
    }

    /// <summary>Enables keep-alive: four unanswered probes end an idle connection.</summary>
    internal static void Question(Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        Set(SocketOptionName.TcpKeepAliveTime, 2);
        Set(SocketOptionName.TcpKeepAliveInterval, 2);
        Set(SocketOptionName.TcpKeepAliveRetryCount, 4);

        void Set(SocketOptionName option, int value) =>
            socket.SetSocketOption(SocketOptionLevel.Tcp, option, value);
    }

    /// <summary>
    /// Whether data is retransmitted without any acknowledgement. TCP_USER_TIMEOUT would also end a
    /// reader that acknowledges but has no room.
    /// </summary>
    private static bool IsUnanswered(Socket socket)
    {
        if (!OperatingSystem.IsLinux())
        {
            return false;
        }

        try
        {
            Span<byte> info = stackalloc byte[LastAcknowledgement + sizeof(int)];
            return socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfo, info)
                    == info.Length
                && info[Retransmits] > 1
                && BitConverter.ToInt32(info[LastAcknowledgement..]) >= SilenceMilliseconds;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return false;
        }
    }
}
