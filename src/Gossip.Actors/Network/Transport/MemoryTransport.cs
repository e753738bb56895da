namespace Gossip.Actors.Transport;

/// <summary>
/// Transport inside one process, for tests and demonstrations: keys are not proved. The home is the
/// address by which <see cref="MemoryNetwork.Cut"/> names the node.
/// </summary>
public sealed class MemoryTransport(
    MemoryNetwork network,
    string home,
    Did self,
    GossipTimeoutOptions times,
    GossipLimitOptions sizes,
    TimeProvider time) : ITransport
{
    public string Home => home;

    public Did Self => self;

    public Task<IListener> ListenAsync(string address, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        return Task.FromResult<IListener>(new MemoryListener(
            network, this, HostAndPort.Parse(address), sizes.HandshakesMax));
    }

    public Task<IConnection> DialAsync(string address, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        var listener = network.Find(home, HostAndPort.Parse(address).ToString());
        return Task.FromResult<IConnection>(Connection(listener.Connect(this)));
    }

    internal FramedConnection Connection(
        DuplexStream duplexStream) => new(duplexStream, times, sizes, time);
}
