using System.Net;
using System.Net.Sockets;

namespace Gossip.Actors.Network.Transport;

/// <summary>Resolves and binds the addresses of the built-in transports.</summary>
internal static class Endpoints
{
    public static async Task<IPAddress[]> ResolveAsync(string host, CancellationToken stop) =>
        IPAddress.TryParse(host, out var address)
            ? [address]
            : await Dns.GetHostAddressesAsync(host, stop).ConfigureAwait(false);

    /// <summary>
    /// Names the protocol, because only then does .NET on Linux let a TCP socket bind a port at
    /// which connections of an earlier process remain.
    /// </summary>
    public static Socket NewSocket(IPAddress host, SocketType type) => new(
        host.AddressFamily, type, type == SocketType.Stream ? ProtocolType.Tcp : ProtocolType.Udp);

    /// <summary>Binds all addresses at one port, since peers may dial any of them.</summary>
    public static List<Socket> Bind(IPAddress[] hosts, int port, SocketType type)
    {
        var bound = new List<Socket>();
        var failure = new SocketException((int)SocketError.HostNotFound);
        foreach (var host in hosts.Distinct())
        {
            var socket = NewSocket(host, type);
            try
            {
                socket.Bind(new IPEndPoint(host, port));
                if (type == SocketType.Stream)
                {
                    socket.Listen();
                }

                port = ((IPEndPoint)socket.LocalEndPoint!).Port;
                bound.Add(socket);
            }
            catch (SocketException e)
            {
                socket.Dispose();
                failure = e;
                if (e.SocketErrorCode is not (SocketError.AddressNotAvailable
                    or SocketError.AddressFamilyNotSupported))
                {
                    bound.ForEach(other => other.Dispose());
                    throw;
                }
            }
        }

        return bound is [] ? throw failure : bound;
    }

    public static TransportException CannotListen(string address, SocketException e) => new(
        e.SocketErrorCode switch
        {
            SocketError.AddressAlreadyInUse =>
                $"{address} is in use. Stop the program that listens there, or listen on another "
                + "port.",
            SocketError.AccessDenied =>
                $"Permission to listen on {address} was denied. {PortAdvice.Denied}",
            _ =>
                $"Cannot listen on {address}: {e.Message}. Check that the address belongs to this "
                + "machine.",
        },
        e);

    /// <summary>Runs an attempt to connect within a deadline, and explains its failure.</summary>
    /// <exception cref="TransportException">The address is unreachable or too slow.</exception>
    public static async Task<T> DialAsync<T>(
        string address, Func<CancellationToken, Task<T>> dial, TimeSpan timeout, TimeProvider time,
        CancellationToken stop, Func<bool>? isAccepted = null)
    {
        using var late = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stop);
        try
        {
            return await dial(either.Token).ConfigureAwait(false);
        }
        catch (SocketException e)
        {
            throw new TransportException(
                e.SocketErrorCode == SocketError.ConnectionRefused
                    ? $"Connection refused by {address}."
                    : $"{address} cannot be reached: {e.Message}.",
                e);
        }
        catch (OperationCanceledException e)
        {
            stop.ThrowIfCancellationRequested();
            throw new TransportException(
                FormattableString.Invariant(
                    $"{address} did not answer within {timeout.TotalSeconds:0.###} s."),
                e)
            {
                IsSilent = isAccepted?.Invoke() == true,
            };
        }
    }
}
