using System.Net;
using System.Net.Sockets;
using Gossip.Tests;

namespace Gossip.Crash;

/// <summary>Gives each service its own database, and one address for all of its instances.
/// </summary>
internal sealed class SeparateDatabases : IDisposable
{
    private static readonly string Secret = Convert.ToBase64String("The secret of the trial."u8);

    private readonly SeatFleet _fleet;
    private readonly Dictionary<string, string> _databases;
    private readonly Dictionary<string, TcpRelay> _balancers;

    /// <summary>It never listens, and so refuses the connections to a service at zero.</summary>
    private readonly Socket _closed =
        new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    private int _connections;

    private SeparateDatabases(SeatFleet fleet, Dictionary<string, string> databases)
    {
        (_fleet, _databases) = (fleet, databases);
        _closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _balancers = SeatLayout.Services.ToDictionary(
            service => service,
            service => new TcpRelay(() => new(Choose(service), (_, _) => Task.FromResult(true))));
    }

    public IEnumerable<string> Addresses => SeatLayout.Services.Select(AddressOf);

    public static async Task<SeparateDatabases> CreateAsync(SeatRig rig)
    {
        Dictionary<string, string> databases = [];
        foreach (var service in SeatLayout.Services)
        {
            databases[service] = await rig.Servers.Primary.CreateDatabaseAsync();
        }

        return new(rig.Fleet, databases);
    }

    public SeatAccess AccessOf(string service) => new(_databases[service], _databases[service])
    {
        Secret = Secret,
        Bootstrap = [.. Addresses.Except([AddressOf(service)])],
    };

    public void Dispose()
    {
        _balancers.Values.ToList().ForEach(balancer => balancer.Dispose());
        _closed.Dispose();
    }

    private string AddressOf(string service) => $"{_balancers[service].Address}";

    /// <summary>
    /// The instances take turns, and a balancer does not notice that one is frozen. It uses their
    /// proxies, so that the faults of the links apply.
    /// </summary>
    private EndPoint Choose(string service)
    {
        var running = Array.FindAll(_fleet.Running, instance => instance.Service == service);
        var ready = Array.FindAll(running, each => each is { IsReady: true, IsDoomed: false });
        var targets = ready is [] ? running : ready;
        var turn = Interlocked.Increment(ref _connections);
        return targets is []
            ? _closed.LocalEndPoint!
            : IPEndPoint.Parse(targets[turn % targets.Length].Host.Advertise);
    }
}
