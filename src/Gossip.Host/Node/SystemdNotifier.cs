using System.Net.Sockets;
using System.Text;
using Gossip.Host.Configuration;
using Gossip.Host.Output;

namespace Gossip.Host.Node;

/// <summary>
/// Tells systemd the state of a service with <c>Type=notify</c>; see sd_notify(3). The node does
/// not run in a generic host, which Microsoft's package for systemd needs.
/// </summary>
internal sealed class SystemdNotifier(string? address, Terminal terminal)
{
    private const string Variable = "NOTIFY_SOCKET";

    /// <summary>Creates a notifier that does nothing unless systemd started the process.</summary>
    public static SystemdNotifier OfProcess(Terminal terminal) =>
        new(EnvironmentNames.Read(Variable), terminal);

    public void Ready() => Send("READY=1");

    public void Stopping() => Send("STOPPING=1");

    private void Send(string state)
    {
        if (address is null)
        {
            return;
        }

        try
        {
            // A leading @ stands for the abstract namespace.
            var manager = new UnixDomainSocketEndPoint(
                address.StartsWith('@') ? $"\0{address[1..]}" : address);
            using var socket =
                new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            socket.SendTo(Encoding.ASCII.GetBytes(state), manager);
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            terminal.Note($"{state} cannot be sent to systemd at {Variable}: {e.Message}");
        }
    }
}
