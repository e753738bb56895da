using System.Runtime.CompilerServices;

namespace Gossip.Actors.Hosting;

/// <summary>The values of all sites that services get. Calls wait until the node has started.
/// </summary>
internal sealed class HostedSiteValues<T>(
    HostedMessaging messaging, string set, LatestOptions? options)
    : ISiteValues<T>
    where T : notnull
{
    private volatile ISiteValues<T>? _open;

    public string SetName => set;

    public ILatestValues<T> ForSite(string site) =>
        new HostedLatestValues<T>(messaging, FleetTopics.SiteValues(set, site), options);

    public Task<IReadOnlyList<SiteValue<T>>> ListAsync(
        string prefix = "", CancellationToken cancellationToken = default) => messaging.CallAsync(
        async node =>
        {
            var values = await OpenAsync(node, cancellationToken).ConfigureAwait(false);
            return await values.ListAsync(prefix, cancellationToken).ConfigureAwait(false);
        },
        cancellationToken);

    public IAsyncEnumerable<SiteChange<T>> WatchAsync(
        string prefix = "", CancellationToken cancellationToken = default) =>
        FollowAsync((open, stop) => open.WatchAsync(prefix, stop), cancellationToken);

    public IAsyncEnumerable<IReadOnlyList<SiteChange<T>>> WatchBatchesAsync(
        string prefix = "", CancellationToken cancellationToken = default) =>
        FollowAsync((open, stop) => open.WatchBatchesAsync(prefix, stop), cancellationToken);

    private IAsyncEnumerable<TItem> FollowAsync<TItem>(
        Func<ISiteValues<T>, CancellationToken, IAsyncEnumerable<TItem>> watch,
        CancellationToken cancellationToken)
    {
        return messaging.UntilShutdownAsync(OpenAndWatchAsync, cancellationToken);

        async IAsyncEnumerable<TItem> OpenAndWatchAsync(
            [EnumeratorCancellation] CancellationToken stop)
        {
            var values = await messaging.CallAsync(node => OpenAsync(node, stop), stop)
                .ConfigureAwait(false);
            await foreach (var item in watch(values, stop).ConfigureAwait(false))
            {
                yield return item;
            }
        }
    }

    private async Task<ISiteValues<T>> OpenAsync(GossipNode node, CancellationToken stop) =>
        _open ??= await node.Fleet.OpenValuesAsync<T>(set, options, stop).ConfigureAwait(false);
}
