using System.Buffers.Binary;
using System.Net.Sockets;

namespace Gossip.Actors.Network.Transport;

/// <summary>
/// Waits for the first TLS record (RFC 8446, 5.1) of a connection. Nothing of TLS is set up before
/// the record is complete, so a silent connection costs no more than its socket.
/// </summary>
internal static class ClientHelloWaiter
{
    private const byte Handshake = 22;
    private const int HeadBytes = 5;

    /// <summary>Size of one record's content.</summary>
    private const int BytesMax = 1 << 14;

    /// <summary>
    /// Interval between checks. A normal hello comes in one packet or two; for a slower one the
    /// interval doubles.
    /// </summary>
    private static readonly TimeSpan PauseFirst = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(640);

    /// <summary>Waits for the record without reading it from the socket.</summary>
    /// <exception cref="TransportException">The peer speaks no TLS, or disconnected.</exception>
    public static async Task ArriveAsync(Socket socket, TimeProvider time, CancellationToken stop)
    {
        var head = new byte[HeadBytes];
        var said = await socket.ReceiveAsync(head, SocketFlags.Peek, stop).ConfigureAwait(true);
        for (var checks = 0; !IsWhole(socket, head, said); checks++)
        {
            var pause = Backoff.Delay(PauseFirst, checks, PauseMax);
            await Task.Delay(pause, time, stop).ConfigureAwait(true);
            said = socket.Receive(head, SocketFlags.Peek);
        }
    }

    private static bool IsWhole(Socket socket, byte[] head, int said)
    {
        if (said == 0)
        {
            throw new TransportException("The client disconnected without sending anything.");
        }

        if (head[0] != Handshake)
        {
            throw new TransportException("The client does not use TLS.");
        }

        if (said < HeadBytes)
        {
            return false;
        }

        var bytes = BinaryPrimitives.ReadUInt16BigEndian(head.AsSpan(3));
        return bytes > BytesMax
            ? throw new TransportException(
                $"A TLS record has {bytes} bytes, but the limit is {BytesMax}.")
            : socket.Available >= HeadBytes + bytes;
    }
}
