using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Actors.Platform;

/// <summary>
/// Finds out whether the other end of a loopback connection belongs to the user of this process or
/// to root. Linux tells through sock_diag(7). Where a system cannot tell, every user is trusted.
/// </summary>
internal static class LoopbackUsers
{
    // The arguments of socket(2): AF_NETLINK, SOCK_DGRAM with SOCK_NONBLOCK and SOCK_CLOEXEC, and
    // NETLINK_SOCK_DIAG.
    private const int Netlink = 16;
    private const int Datagrams = 2 | 0x800 | 0x80000;
    private const int Diagnostics = 4;

    // NLM_F_REQUEST without and with NLM_F_DUMP, and SOCK_DIAG_BY_FAMILY.
    private const ushort FindOne = 1;
    private const ushort ListAll = 0x301;
    private const ushort SocketMessage = 20;

    // ENOENT, TCP_ESTABLISHED and TCP_LISTEN.
    private const int NotFound = 2;
    private const byte Established = 1;
    private const byte Listening = 10;

    /// <summary>Whether this system tells the users of TCP connections. Sandboxes may not.
    /// </summary>
    public static bool AreKnown()
    {
        var any = new IPEndPoint(IPAddress.Loopback, 0);
        return OperatingSystem.IsLinux()
            && Ask(Describe(any, any, ProtocolType.Tcp, ListAll), new byte[512]) == 0;
    }

    /// <summary>
    /// Returns false for an address beyond loopback, and for a socket that is already closed. After
    /// dialing, ask only once the other end has answered: a socket has no owner until its accept.
    /// </summary>
    public static bool IsTrusted(
        IPEndPoint local, IPEndPoint remote, ProtocolType protocol = ProtocolType.Tcp)
    {
        (local, remote) = (Unmap(local), Unmap(remote));
        var isLoopback = IPAddress.IsLoopback(remote.Address);
        if (!isLoopback || !OperatingSystem.IsLinux())
        {
            return isLoopback;
        }

        var answer = new byte[512];
        var error = Ask(Describe(local, remote, protocol, FindOne), answer);
        if (error == 0)
        {
            // A closed socket has no inode, and can report the user 0. Without a connection, the
            // kernel answers with whoever listens on that port. See struct inet_diag_msg.
            var user = BitConverter.ToUInt32(answer, 80);
            var isOpen = BitConverter.ToUInt32(answer, 84) != 0 && answer[17] != Listening;
            return isOpen && (user == 0 || user == GetUser());
        }

        // A kernel without the module for this protocol finds nothing either, but then it also
        // fails to list the sockets that are in none of the states.
        return error == NotFound
            ? Ask(Describe(local, remote, protocol, ListAll), answer) == NotFound
            : IsUnsupported(error);
    }

    /// <summary>Whether the other end of a TCP connection is known to have closed it.</summary>
    public static bool HasLeft(IPEndPoint local, IPEndPoint remote)
    {
        if (!OperatingSystem.IsLinux())
        {
            return false;
        }

        var own = new byte[512];
        var error = Ask(Describe(Unmap(remote), Unmap(local), ProtocolType.Tcp, FindOne), own);
        return error == NotFound || (error == 0 && own[17] != Established);
    }

    /// <summary>
    /// EPERM, EACCES, EINVAL, ENOSYS, and EPROTONOSUPPORT to EAFNOSUPPORT come from sandboxes. Any
    /// other error counts against the caller, who could cause it by using up the descriptors.
    /// </summary>
    private static bool IsUnsupported(int error) => error is 1 or 13 or 22 or 38 or >= 93 and <= 97;

    private static IPEndPoint Unmap(IPEndPoint end) =>
        end.Address.IsIPv4MappedToIPv6 ? new(end.Address.MapToIPv4(), end.Port) : end;

    /// <summary>Writes a struct nlmsghdr and a struct inet_diag_req_v2.</summary>
    private static byte[] Describe(
        IPEndPoint local, IPEndPoint remote, ProtocolType protocol, ushort flags)
    {
        // For UDP, the kernel expects the ends in the opposite order.
        var (source, destination) =
            protocol == ProtocolType.Udp ? (local, remote) : (remote, local);
        var request = new byte[72];
        MemoryMarshal.Write(request, request.Length);
        MemoryMarshal.Write(request.AsSpan(4), SocketMessage);
        MemoryMarshal.Write(request.AsSpan(6), flags);
        request[16] = remote.AddressFamily == AddressFamily.InterNetwork ? (byte)2 : (byte)10;
        request[17] = (byte)protocol;
        BinaryPrimitives.WriteUInt16BigEndian(request.AsSpan(24), (ushort)source.Port);
        BinaryPrimitives.WriteUInt16BigEndian(request.AsSpan(26), (ushort)destination.Port);
        source.Address.GetAddressBytes().CopyTo(request, 28);
        destination.Address.GetAddressBytes().CopyTo(request, 44);

        // The index of the loopback interface, and INET_DIAG_NOCOOKIE.
        MemoryMarshal.Write(request.AsSpan(60), 1);
        MemoryMarshal.Write(request.AsSpan(64), ulong.MaxValue);
        return request;
    }

    /// <summary>Returns 0 or an error number. The kernel answers before the write ends.</summary>
    private static int Ask(byte[] request, byte[] answer)
    {
        var descriptor = Open(Netlink, Datagrams, Diagnostics);
        if (descriptor < 0)
        {
            return Marshal.GetLastPInvokeError();
        }

        using var socket = new SafeFileHandle(descriptor, ownsHandle: true);
        return Write(socket, request, request.Length) < 0 || Read(socket, answer, answer.Length) < 0
            ? Marshal.GetLastPInvokeError()
            : BitConverter.ToUInt16(answer, 4) == SocketMessage ? 0
            : -BitConverter.ToInt32(answer, 16);
    }

    [DllImport("libc", EntryPoint = "socket", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Open(int family, int type, int protocol);

    [DllImport("libc", EntryPoint = "write", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint Write(SafeFileHandle socket, byte[] bytes, nint count);

    [DllImport("libc", EntryPoint = "read", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint Read(SafeFileHandle socket, [Out] byte[] bytes, nint count);

    [DllImport("libc", EntryPoint = "geteuid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern uint GetUser();
}
