using System.Net;
using System.Net.Sockets;
using Gossip.Actors.Platform;

namespace Gossip.Tests.Platform;

/// <summary>Checks with real sockets who counts as the node's own user.</summary>
[Row("G53")]
public sealed class LoopbackUsersTests : IDisposable
{
    private static readonly IPAddress Mapped = IPAddress.Loopback.MapToIPv6();

    private readonly List<Socket> _sockets = [];

    private static (IPAddress Server, IPAddress Client)[] Addresses => Socket.OSSupportsIPv6
        ?
        [
            (IPAddress.Loopback, IPAddress.Loopback), (Mapped, IPAddress.Loopback),
            (IPAddress.Loopback, Mapped), (IPAddress.IPv6Loopback, IPAddress.IPv6Loopback),
        ]
        : [(IPAddress.Loopback, IPAddress.Loopback)];

    public void Dispose() => _sockets.ForEach(socket => socket.Dispose());

    [Fact]
    public void The_own_user_is_trusted_at_both_ends() => Assert.All(Addresses, pair =>
    {
        var (accepted, dialed) = Connect(pair, isClientOwn: true);
        Assert.Equal((true, true), (TrustsOtherEnd(accepted), TrustsOtherEnd(dialed)));
    });

    [Fact]
    public void A_peer_has_left_only_after_it_closes_its_socket() => Assert.All(Addresses, pair =>
    {
        var (accepted, dialed) = Connect(pair, isClientOwn: true);
        var (local, remote) = (EndOf(accepted), (IPEndPoint)accepted.RemoteEndPoint!);
        Assert.False(LoopbackUsers.HasLeft(local, remote));

        dialed.Close();

        Assert.Equal(0, accepted.Receive(new byte[1]));
        Assert.True(LoopbackUsers.HasLeft(local, remote));
    });

    [Fact]
    public void An_address_beyond_loopback_is_not_trusted() => Assert.False(
        LoopbackUsers.IsTrusted(new(IPAddress.Loopback, 1), IPEndPoint.Parse("203.0.113.9:2")));

    [OtherUserFact]
    public void Another_user_is_not_trusted_as_client_or_as_server() =>
        Assert.All(Addresses, pair =>
        {
            Assert.False(TrustsOtherEnd(Connect(pair, isClientOwn: false).Accepted));
            Assert.False(TrustsOtherEnd(Connect(pair, true, isServerOwn: false).Dialed));
        });

    [OtherUserFact]
    public void Another_user_does_not_become_root_by_closing_its_socket()
    {
        var (accepted, dialed) = Connect(Addresses[0], isClientOwn: false);
        dialed.Close();

        Assert.Equal(0, accepted.Receive(new byte[1]));
        Assert.False(TrustsOtherEnd(accepted));
    }

    [OtherUserFact]
    public void A_connection_that_is_gone_is_not_trusted_even_if_root_listens_on_its_port()
    {
        var listener = Bind(IPAddress.Loopback, SocketType.Stream, isOwn: true);
        var (local, remote) = (new IPEndPoint(IPAddress.Loopback, 1), EndOf(listener));
        Assert.False(LoopbackUsers.IsTrusted(local, remote));

        listener.Listen();
        Assert.False(LoopbackUsers.IsTrusted(local, remote));
    }

    [OtherUserFact]
    public void With_UDP_the_socket_that_receives_the_answers_decides() =>
        Assert.All(Addresses, pair =>
        {
            var own = EndOf(Bind(pair.Server, SocketType.Dgram, isOwn: true));
            var other = EndOf(Bind(pair.Client, SocketType.Dgram, isOwn: false));
            Assert.False(LoopbackUsers.IsTrusted(own, other, ProtocolType.Udp));
            Assert.True(LoopbackUsers.IsTrusted(other, own, ProtocolType.Udp));
        });

    /// <summary>No kernel has a module that lists the sockets of this protocol.</summary>
    [Fact]
    public void A_system_that_cannot_tell_trusts_loopback() => Assert.True(LoopbackUsers.IsTrusted(
        new(IPAddress.Loopback, 1), new(IPAddress.Loopback, 2), ProtocolType.Pup));

    private static IPEndPoint EndOf(Socket socket) => (IPEndPoint)socket.LocalEndPoint!;

    private static bool TrustsOtherEnd(Socket socket) =>
        LoopbackUsers.IsTrusted(EndOf(socket), (IPEndPoint)socket.RemoteEndPoint!);

    private (Socket Accepted, Socket Dialed) Connect(
        (IPAddress Server, IPAddress Client) addresses, bool isClientOwn, bool isServerOwn = true)
    {
        var listener = Bind(addresses.Server, SocketType.Stream, isServerOwn);
        listener.Listen();
        var dialed = Bind(addresses.Client, SocketType.Stream, isClientOwn);
        dialed.Connect(addresses.Client, EndOf(listener).Port);
        var accepted = isServerOwn ? listener.Accept() : OtherUser.Run(listener.Accept);
        _sockets.Add(accepted);
        return (accepted, dialed);
    }

    private Socket Bind(IPAddress address, SocketType type, bool isOwn)
    {
        var socket = isOwn
            ? new Socket(address.AddressFamily, type, ProtocolType.Unspecified)
            : OtherUser.CreateSocket(address.AddressFamily, type);
        _sockets.Add(socket);
        if (address.IsIPv4MappedToIPv6)
        {
            socket.DualMode = true;
        }

        socket.Bind(new IPEndPoint(address, 0));
        return socket;
    }
}
