using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Gossip.Tests;

/// <summary>
/// Opens sockets that belong to the user nobody. It needs <see cref="OtherUserFactAttribute"/>.
/// </summary>
internal static class OtherUser
{
    private const int Nobody = 65534;

    public static Socket CreateSocket(AddressFamily family, SocketType type = SocketType.Stream) =>
        Run(() => new Socket(family, type, ProtocolType.Unspecified));

    /// <summary>
    /// Linux gives a socket to the file system user of the thread that creates or accepts it.
    /// </summary>
    public static Socket Run(Func<Socket> open)
    {
        var own = SetFileSystemUser(Nobody);
        try
        {
            return open();
        }
        finally
        {
            _ = SetFileSystemUser(own);
        }
    }

    /// <summary>Returns a handler that connects to ports of 127.0.0.1 as that user.</summary>
    public static SocketsHttpHandler CreateHandler() => new()
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        ConnectCallback = async (target, stop) =>
        {
            var socket = CreateSocket(AddressFamily.InterNetwork);
            await socket.ConnectAsync(IPAddress.Loopback, target.DnsEndPoint.Port, stop);
            return new NetworkStream(socket, ownsSocket: true);
        },
    };

    [DllImport("libc", EntryPoint = "setfsuid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SetFileSystemUser(int user);
}
