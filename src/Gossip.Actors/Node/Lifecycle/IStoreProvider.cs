namespace Gossip.Actors.Node.Lifecycle;

/// <summary>
/// Supplies the key and the store of a node that has no directory for them, and further routes to
/// its peers. The node disposes of it after the store.
/// </summary>
internal interface IStoreProvider : IAsyncDisposable
{
    /// <summary>Says whether the network and the application have run before. It writes nothing.
    /// </summary>
    /// <exception cref="StoreException">That cannot be read.</exception>
    Task<(bool OfNetwork, bool OfApplication)> FindEarlierRunsAsync(CancellationToken stop);

    /// <exception cref="GossipException">options-invalid, directory-unusable, key-….</exception>
    /// <exception cref="StoreException">The store cannot be opened.</exception>
    Task<(P256Signer Key, bool IsNewKey, IEntryStore Store)> OpenAsync(
        Passphrase? passphrase, CancellationToken stop);

    /// <summary>
    /// Returns a transport that adds the further routes to the direct ones, and the listener of
    /// those routes, which the node then owns. Returns null if there are none.
    /// </summary>
    (ITransport All, IListener Further)? OpenRoutes(ITransport direct, GossipTimeoutOptions times);
}
