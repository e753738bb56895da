using System.Net;
using System.Net.Sockets;

namespace Gossip.Host.Import;

/// <summary>Finds the addresses that Mosquitto binds, and those that the node needs for them.
/// </summary>
internal sealed class AddressMapping(
    MosquittoConfiguration source, IMachine machine, ImportNotes notes)
{
    private const int DefaultPort = 1883;

    /// <summary>Returns 0 for a Unix socket.</summary>
    public static int PortOf(MosquittoSection listener) => (int)(
        listener["listener"]?.ToNumber(0, IPEndPoint.MaxPort)
        ?? listener["port"]?.ToNumber(1, IPEndPoint.MaxPort)
        ?? DefaultPort);

    /// <summary>Returns one endpoint for each socket of Mosquitto.</summary>
    public IPEndPoint[] Find(MosquittoSection listener)
    {
        AddressFamily? family = listener["socket_domain"]?.ToChoice("ipv4", "ipv6") switch
        {
            null => null,
            "ipv4" => AddressFamily.InterNetwork,
            _ => AddressFamily.InterNetworkV6,
        };
        return
        [
            .. from address in AddressesOf(listener).Distinct()
               where family is null || address.AddressFamily == family
               select new IPEndPoint(address, PortOf(listener)),
        ];
    }

    /// <summary>
    /// Mosquitto's socket for :: takes only IPv6, but the node's takes IPv4 too. It can therefore
    /// stand only for two listeners that are otherwise equal.
    /// </summary>
    public List<ImportedListener> Combine(IEnumerable<ImportedListener> listeners)
    {
        var result = WithoutOverlaps(listeners);
        foreach (var both in result.FindAll(l => l.EndPoint.Address.Equals(IPAddress.IPv6Any)))
        {
            var twins = result.RemoveAll(other =>
                other.EndPoint.Equals(new IPEndPoint(IPAddress.Any, both.EndPoint.Port))
                && other with { Source = both.Source, EndPoint = both.EndPoint } == both);
            if (twins == 0)
            {
                result.Remove(both);
                notes.LeaveOut(both.Source.Start,
                    $"The address {both.EndPoint} is left out. The node would accept IPv4 there "
                    + "too. Give the listener one of the machine's IPv6 addresses.");
            }
        }

        return result;
    }

    private static bool Overlap(IPEndPoint one, IPEndPoint other) =>
        (one.Port, one.AddressFamily) == (other.Port, other.AddressFamily)
        && (one.Equals(other) || IsAny(one.Address) || IsAny(other.Address));

    private static bool IsAny(IPAddress address) =>
        address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    private List<ImportedListener> WithoutOverlaps(IEnumerable<ImportedListener> listeners)
    {
        ImportedListener[] all = [.. listeners];
        List<ImportedListener> result = [];
        foreach (var listener in all)
        {
            if (all.Count(other => Overlap(other.EndPoint, listener.EndPoint)) == 1)
            {
                result.Add(listener);
                continue;
            }

            notes.LeaveOut(listener.Source.Start,
                $"The listener on port {listener.EndPoint.Port} is left out. Another listener has "
                + "the same address.");
        }

        return result;
    }

    private IEnumerable<IPAddress> AddressesOf(MosquittoSection listener)
    {
        var host = listener["listener"]?.Words.ElementAtOrDefault(1)
            ?? listener["bind_address"]?.Word;
        if (IPAddress.TryParse(host, out var address))
        {
            return [address];
        }

        IReadOnlyList<IPAddress> addresses = host is not null ? machine.Resolve(host)
            : source.IsLocalOnly ? [IPAddress.Loopback, IPAddress.IPv6Loopback]
            : [IPAddress.Any, IPAddress.IPv6Any];
        if (host is not null && !addresses.All(IPAddress.IsLoopback))
        {
            notes.Remark(listener["listener"] ?? listener["bind_address"],
                $"The node listens on the addresses that {host} has now.");
        }

        return addresses.Where(
            each => each.AddressFamily == AddressFamily.InterNetwork || machine.HasIPv6);
    }
}
