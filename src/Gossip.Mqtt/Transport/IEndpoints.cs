namespace Gossip.Mqtt.Transport;

/// <summary>Accepts the connections of clients until it is disposed of.</summary>
internal interface IEndpoints : IAsyncDisposable
{
    /// <summary>Returns the addresses with the ports that were bound.</summary>
    /// <exception cref="Actors.GossipException">address-unusable.</exception>
    Task<string[]> StartAsync(CancellationToken stop);

    /// <summary>Closes the ports, but not the connections. Any thread can call it, also again.
    /// </summary>
    void StopAccepting();
}
