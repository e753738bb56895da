namespace Gossip.Actors.Network.Transport;

/// <summary>Listener at one address of a <see cref="MemoryNetwork"/>.</summary>
internal sealed class MemoryListener : IListener
{
    private readonly MemoryNetwork _network;
    private readonly MemoryTransport _transport;
    private readonly AcceptQueue _ready;

    public MemoryListener(
        MemoryNetwork network, MemoryTransport transport, HostAndPort wanted, int waitingMax)
    {
        (_network, _transport) = (network, transport);
        _ready = new(waitingMax);
        Address = network.Listen(wanted, this).ToString();
    }

    public string Address { get; }

    public string Home => _transport.Home;

    public Task<IConnection> AcceptAsync(CancellationToken stop) => _ready.TakeAsync(stop);

    /// <summary>Connects a dialler; returns its end of the new connection.</summary>
    /// <exception cref="TransportException">Too many wait, or the listener closed.</exception>
    public DuplexStream Connect(MemoryTransport dialer)
    {
        var link = new MemoryLink(_network, dialer.Home, Home);
        if (!_ready.TryAdd(_transport.Connection(link.AtListener(dialer.Self))))
        {
            link.Break("refused");
            throw new TransportException($"{Address} is not accepting more connections.");
        }

        return link.AtDialer(_transport.Self, Address);
    }

    public ValueTask DisposeAsync()
    {
        _network.Unlisten(Address);
        return _ready.DisposeAsync();
    }
}
