namespace Gossip.NodeSimulation;

/// <summary>Connects processes by byte streams that behave like TCP connections.</summary>
internal sealed class Network(EventLoop loop, Trace trace, long seed)
{
    private const string Loopback = "127.0.0.1";

    private readonly Dictionary<string, Hardware> _hosts = [];
    private readonly Dictionary<(string From, string To), Route> _routes = [];
    private readonly Dictionary<string, Listener> _listeners = [];
    private readonly Dictionary<string, Func<string?>> _balancers = [];
    private readonly List<SimulatedSocket> _sockets = [];
    private readonly Route _loopback = new(loop, trace, seed, "loopback");
    private int _lastPort = 10_000;

    /// <summary>Only the node of a vacant seat listens there.</summary>
    public static bool IsLoopback(string address) => address.Split(':')[0] == Loopback;

    /// <summary>Returns the machine's IP address, from the range for documentation.</summary>
    public string Attach(Hardware machine)
    {
        var host = $"192.0.2.{_hosts.Count + 1}";
        _hosts.Add(host, machine);
        return host;
    }

    /// <summary>
    /// Returns an address that leads each new connection to a chosen one. If there is none, the
    /// balancer's own machine gets the connection.
    /// </summary>
    public string AddBalancer(Hardware machine, int port, Func<string?> choose)
    {
        var address = $"{Attach(machine)}:{port}";
        _balancers.Add(address, choose);
        return address;
    }

    public Route GetRoute(Hardware from, Hardware to)
    {
        if (!_routes.TryGetValue((from.Location, to.Location), out var route))
        {
            route = new(loop, trace, seed, $"{from.Location} to {to.Location}");
            _routes.Add((from.Location, to.Location), route);
        }

        return route;
    }

    /// <summary>Makes the running process listen at an address such as 192.0.2.1:7700.</summary>
    public void Listen(string address, Action<SimulatedSocket> accept) =>
        _listeners[address] = new(SimulatedProcess.Running!, accept);

    /// <summary>Replaces port 0 with one that no machine has used.</summary>
    public string ChoosePort(string address) =>
        address.Split(':') is [var host, "0"] ? $"{host}:{++_lastPort}" : address;

    public void StopListening(string address) => _listeners.Remove(address);

    /// <summary>
    /// Connects the running process without waiting. If the connection is refused, reading fails.
    /// </summary>
    public SimulatedSocket Connect(string address)
    {
        var process = SimulatedProcess.Running!;
        var (from, isLocal) = (process.Hardware, IsLoopback(address));
        var target = _balancers.GetValueOrDefault(address)?.Invoke() ?? address;
        var to = isLocal ? from : _hosts[target.Split(':')[0]];
        var host = isLocal ? Loopback : _hosts.First(pair => pair.Value == from).Key;
        var there = isLocal ? _loopback : GetRoute(from, to);
        var back = isLocal ? _loopback : GetRoute(to, from);
        var client = new SimulatedSocket(from, there, address);
        var port = 32_768 + (_sockets.Count % 28_000);
        var server = new SimulatedSocket(to, back, $"{host}:{port}");
        (client.Peer, server.Peer) = (server, client);
        _sockets.AddRange(client, server);
        client.AssignTo(process);
        there.Send(() => Accept(target, server));
        return client;
    }

    /// <summary>Makes both ends of the connections between two machines fail at once.</summary>
    public void ResetConnections(Hardware one, Hardware other)
    {
        foreach (var socket in _sockets.Where(s => s.Machine == one && s.Peer.Machine == other))
        {
            socket.ReceiveReset();
            socket.Peer.ReceiveReset();
        }
    }

    private void Accept(string address, SimulatedSocket socket)
    {
        if (_listeners.GetValueOrDefault(address) is { Process.HasExited: false } listener
            && listener.Process.Hardware == socket.Machine)
        {
            socket.AssignTo(listener.Process);
            listener.Process.Post(() => listener.Accept(socket));
        }
        else
        {
            socket.SendReset();
        }
    }

    private sealed record Listener(SimulatedProcess Process, Action<SimulatedSocket> Accept);
}
