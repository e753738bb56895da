using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace Gossip.Tests;

/// <summary>
/// Ports that stay free while their node is down. Those that the system hands out (32,768 and up)
/// would not: a dial of another process may take one between a kill and the restart.
/// </summary>
/// <remarks>
/// Other tests must not get such a port either, in this process or in another. A port is therefore
/// reserved until the process ends, by binding the UDP port that is <see cref="Count"/> above it.
/// </remarks>
internal static class Ports
{
    private const int First = 12_000;
    private const int Count = 10_000;

    private static readonly ConcurrentBag<Socket> Reservations = [];

    /// <summary>Returns a loopback address with such a port.</summary>
    public static string FindAddress() => $"127.0.0.1:{Reserve()}";

    public static int[] Find(int count) => [.. Enumerable.Range(0, count).Select(_ => Reserve())];

    private static int Reserve()
    {
        while (true)
        {
            var port = RandomNumberGenerator.GetInt32(First, First + Count);
            using var probe = TryBind(SocketType.Stream, port);
            if (probe is not null && TryBind(SocketType.Dgram, port + Count) is { } reservation)
            {
                Reservations.Add(reservation);
                return port;
            }
        }
    }

    private static Socket? TryBind(SocketType type, int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, type, ProtocolType.Unspecified);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }
}
