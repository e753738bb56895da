using System.Net;
using System.Net.Sockets;
using Gossip.Actors;
using Gossip.Actors.Network.Transport;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Configuration;

namespace Gossip.Host.Doctor;

/// <summary>
/// Checks whether the node's own ports are free, unless it runs, and whether a node answers at
/// the addresses in <c>bootstrap</c> (see <see cref="PeerCheck"/>).
/// </summary>
internal static class NetworkCheck
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);

    public static IEnumerable<Finding> OwnPorts(Settings settings)
    {
        if (settings.Options.Listen is { } listen)
        {
            yield return Bind("listen", listen, "--listen", UsesUdp(settings));
        }

        yield return Bind("api", settings.Api, "--api", isUdp: false);
        foreach (var address in settings.Mqtt.Listen)
        {
            yield return Bind("mqtt", $"{address.EndPoint}", "--mqtt", isUdp: false);
        }
    }

    public static async Task<Finding[]> BootstrapAsync(
        Settings settings, TimeProvider time, CancellationToken stop)
    {
        var options = settings.Options;
        var seats = options is { HasSeat: true, Bootstrap.Count: > 0 }
            ? await ListedSeats.ReadAsync(options, time, stop)
            : null;
        var peers = await Task.WhenAll(options.Bootstrap.Select(async peer =>
            (UsesUdp(settings) ? null : await ConnectAsync(peer, stop))
            ?? await PeerCheck.RunAsync(peer, options, seats, time, stop)));
        return seats?.Warning is { } warning ? [warning, .. peers] : peers;
    }

    private static bool UsesUdp(Settings settings) =>
        settings.Options.Transport == TransportKind.Quic;

    private static Finding Bind(string check, string text, string flag, bool isUdp)
    {
        var address = UriOf(text);
        try
        {
            var host = IPAddress.TryParse(address.DnsSafeHost, out var ip)
                ? ip
                : Dns.GetHostAddresses(address.DnsSafeHost)[0];
            using var socket =
                Endpoints.NewSocket(host, isUdp ? SocketType.Dgram : SocketType.Stream);
            socket.Bind(new IPEndPoint(host, address.Port));
            return new(check, FindingLevel.Ok, $"{text} is free.");
        }
        catch (SocketException e)
        {
            return new(check, FindingLevel.Failure,
                $"The node cannot listen on {text}: {e.Message}. If another program uses the port, "
                + $"choose a different one with {flag} HOST:PORT.");
        }
    }

    /// <summary>Returns why the address is unreachable, or null if it is reachable.</summary>
    private static async Task<Finding?> ConnectAsync(string text, CancellationToken stop)
    {
        var address = UriOf(text);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(ConnectTimeout);
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync(address.DnsSafeHost, address.Port, deadline.Token);
            return null;
        }
        catch (Exception e) when (e is SocketException
            || (e is OperationCanceledException && !stop.IsCancellationRequested))
        {
            var why = e is SocketException
                ? e.Message
                : $"no response within {ConnectTimeout.Seconds} s";
            return new("bootstrap", FindingLevel.Warning,
                $"{text} is unreachable: {why}. Start that node, or check for a firewall. This "
                + "node keeps trying to connect.");
        }
    }

    private static Uri UriOf(string address) => new($"tcp://{address}");
}
