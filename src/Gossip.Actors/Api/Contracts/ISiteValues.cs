namespace Gossip.Actors;

/// <summary>
/// On a hub, the latest values that each site has in one set. Reads are answered from this node's
/// memory, so they include the sites that are offline. Thread-safe.
/// </summary>
/// <typeparam name="T">The type of the values; see <see cref="ILatestValues{T}"/>.</typeparam>
public interface ISiteValues<T>
    where T : notnull
{
    /// <summary>The name of the set.</summary>
    string SetName { get; }

    /// <summary>
    /// Returns the values that the hub shares with one site. If there is no such site, their calls
    /// fail with <c>site-unknown</c>, or with <c>policy-missing</c> on the second hub node.
    /// </summary>
    /// <exception cref="ArgumentException">See <see cref="FleetTopics.SiteValues"/>.</exception>
    ILatestValues<T> ForSite(string site);

    /// <summary>
    /// Returns the values of all sites, in the ordinal order of the sites and then of the keys. It
    /// leaves out removed sites, and those whose topic cannot be read, which the node reports as a
    /// problem.
    /// </summary>
    /// <param name="prefix">Selects the keys that begin with it.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    Task<IReadOnlyList<SiteValue<T>>> ListAsync(
        string prefix = "", CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns the current values of all sites, and then their changes until the node stops. It
    /// includes sites that are added later, and reports the keys of a removed site as deleted.
    /// </summary>
    /// <param name="prefix">Selects the keys that begin with it.</param>
    /// <param name="cancellationToken">Cancels the watch.</param>
    IAsyncEnumerable<SiteChange<T>> WatchAsync(
        string prefix = "", CancellationToken cancellationToken = default);

    /// <summary>
    /// Watches as <see cref="WatchAsync"/> does, in batches. The first batch has the current values
    /// of all sites, and is empty if there are none.
    /// </summary>
    /// <param name="prefix">Selects the keys that begin with it.</param>
    /// <param name="cancellationToken">Cancels the watch.</param>
    IAsyncEnumerable<IReadOnlyList<SiteChange<T>>> WatchBatchesAsync(
        string prefix = "", CancellationToken cancellationToken = default);
}
