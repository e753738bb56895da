using System.Net;
using System.Net.Sockets;
using Gossip.Actors.Discovery;

namespace Gossip.Actors.Node.Peers;

/// <summary>
/// Reports all addresses of the bootstrap names that have several, as the name of a headless
/// Kubernetes Service or of a Compose service does. A dial of the name reaches only one of them.
/// </summary>
internal sealed class BootstrapNames(IReadOnlyList<HostAndPort> names, TimeProvider time)
    : IPeerSource
{
    /// <summary>Replicas appear in the name service while a deployment starts.</summary>
    private static readonly TimeSpan FirstInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan IntervalMax = TimeSpan.FromSeconds(30);

    public Func<string, CancellationToken, Task<IPAddress[]>> Resolve { get; init; } =
        Endpoints.ResolveAsync;

    /// <summary>A WebSocket is dialed by name, because a proxy routes by it.</summary>
    public static IEnumerable<IPeerSource> WantedBy(NodeContext node)
    {
        var names = node.Options.Bootstrap.Select(HostAndPort.TryParse).OfType<HostAndPort>()
            .Where(address => !address.IsOnLoopback && !IPAddress.TryParse(address.Host, out _))
            .ToList();
        return names.Count > 0 && node.Options.Transport != TransportKind.WebSocket
            ? [new BootstrapNames(names, node.Time)]
            : [];
    }

    public async Task RunAsync(LocalNode node, IPeerAddresses peers, CancellationToken stop)
    {
        var found = names.Distinct().ToDictionary(name => name, _ => new List<string>());
        for (var pass = 0; ; pass++)
        {
            var before = found.Values.SelectMany(list => list).ToHashSet();
            foreach (var name in found.Keys.ToList())
            {
                var addresses = await TryResolveAsync(name, stop).ConfigureAwait(false);
                found[name] = addresses ?? found[name];
            }

            var after = found.Values.SelectMany(list => list).ToHashSet();
            before.Except(after).ToList().ForEach(peers.Vanish);
            after.Except(before).ToList().ForEach(peers.Discover);
            await Task.Delay(Backoff.Delay(FirstInterval, pass, IntervalMax), time, stop)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Returns null after a failure, which the dial of the name reports.</summary>
    private async Task<List<string>?> TryResolveAsync(HostAndPort name, CancellationToken stop)
    {
        try
        {
            // A machine with an address of each family is one node.
            var hosts = (await Resolve(name.Host, stop).ConfigureAwait(false)).Distinct().ToList();
            var ofOneFamily = hosts.FindAll(host => host.AddressFamily == hosts[0].AddressFamily);
            return ofOneFamily.Count > 1
                ? ofOneFamily.ConvertAll(host => new IPEndPoint(host, name.Port).ToString())
                : [];
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return null;
        }
    }
}
