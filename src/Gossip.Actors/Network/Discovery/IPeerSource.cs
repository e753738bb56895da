namespace Gossip.Actors.Discovery;

/// <summary>
/// Finds addresses of peers, for example in a name service. A node runs each source from its start
/// to its stop.
/// </summary>
public interface IPeerSource
{
    /// <summary>
    /// Reports addresses until it is stopped, or until all are found. When it throws, the node
    /// reports a problem, and runs it again after half a minute.
    /// </summary>
    /// <param name="node">The node that looks for peers.</param>
    /// <param name="peers">Takes the addresses.</param>
    /// <param name="stop">Cancelled when the node stops.</param>
    Task RunAsync(LocalNode node, IPeerAddresses peers, CancellationToken stop);
}

/// <summary>
/// Addresses, HOST:PORT, that one source has found. The node stays connected to each as long as any
/// source reports it.
/// </summary>
public interface IPeerAddresses
{
    /// <summary>Adds an address; again, if it is there already, changes nothing.</summary>
    /// <exception cref="GossipException">address-unusable: it is no address.</exception>
    void Discover(string address);

    /// <summary>Removes an address. An open connection stays.</summary>
    /// <exception cref="GossipException">address-unusable: it is no address.</exception>
    void Vanish(string address);
}
