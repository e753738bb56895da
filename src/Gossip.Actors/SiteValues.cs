using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Gossip.Actors.Runtime;

namespace Gossip.Actors;

/// <summary>The latest values of all sites in one set, as a caller on the hub uses them.</summary>
internal sealed class SiteValues<T>(GossipNode node, string set, LatestOptions options)
    : ISiteValues<T>
    where T : notnull
{
    /// <summary>Beyond this, the changes of a slow watcher are merged by key.</summary>
    private const int ChangesWaitingMax = 16;

    /// <summary>A watcher learns within this time that a site was removed, or added again.
    /// </summary>
    private static readonly TimeSpan RosterInterval = TimeSpan.FromSeconds(2);

    /// <summary>Each of these counts the unreadable values for its log, so they are kept.</summary>
    private readonly ConditionalWeakTable<LatestTopic, LatestValues<T>> _readers = [];

    public string SetName => set;

    private SiteValueSets Sets => node.SiteValueSets;

    public ILatestValues<T> ForSite(string site) =>
        new OneSiteValues<T>(node, FleetTopics.SiteValues(set, site), options);

    public async Task<IReadOnlyList<SiteValue<T>>> ListAsync(
        string prefix = "", CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        var lists = await Task.WhenAll(Sets.TopicsOf(set)
            .Where(topic => Sets.HasNodes(SiteOf(topic))).OrderBy(SiteOf, StringComparer.Ordinal)
            .Select(topic => ListAsync(topic, prefix, cancellationToken))).ConfigureAwait(false);
        return [.. lists.SelectMany(list => list)];
    }

    public async IAsyncEnumerable<SiteChange<T>> WatchAsync(
        string prefix = "", [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        var changes = Channel.CreateBounded<SiteChange<T>>(ChangesWaitingMax);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var reading = ReadAllAsync(prefix, changes.Writer, ending.Token);
        try
        {
            await foreach (var change in
                changes.Reader.ReadAllAsync(CancellationToken.None).ConfigureAwait(false))
            {
                cancellationToken.ThrowIfCancellationRequested();
                yield return change;
            }

            cancellationToken.ThrowIfCancellationRequested();
        }
        finally
        {
            await ending.CancelAsync().ConfigureAwait(false);
            await reading.ConfigureAwait(false);
        }
    }

    private static string SiteOf(JoinedTopic topic) => ValuesLabel.Of(topic.Name)!.Site;

    /// <summary>These never wait for a catch-up, because a site can be offline for weeks.
    /// </summary>
    private async ValueTask<LatestValues<T>> OpenAsync(JoinedTopic topic, CancellationToken stop) =>
        _readers.GetValue(
            await Sets.FindOrOpenAsync(topic, stop).ConfigureAwait(false),
            open => new(node, open, waitsForCatchUp: false));

    private async Task<IEnumerable<SiteValue<T>>> ListAsync(
        JoinedTopic topic, string prefix, CancellationToken stop)
    {
        try
        {
            var site = SiteOf(topic);
            var values = await OpenAsync(topic, stop).ConfigureAwait(false);
            var found = await values.ListAsync(prefix, cancellationToken: stop)
                .ConfigureAwait(false);
            return found.Select(value => new SiteValue<T>(site, value));
        }
        catch (GossipException e) when (e.Code != GossipErrorCodes.Stopped)
        {
            // The jobs of the topic have the same error, and report it.
            return [];
        }
    }

    private async Task ReadAllAsync(
        string prefix, ChannelWriter<SiteChange<T>> changes, CancellationToken stop)
    {
        try
        {
            await node.TopicsMatching(topic => Sets.IsInSet(topic, set))
                .RunAsync($"A watcher of the set '{set}'", set, CreateReader, stop)
                .ConfigureAwait(false);
        }
        finally
        {
            changes.Complete();
        }

        MatchingTopics.Reader CreateReader(JoinedTopic topic)
        {
            var keys = new HashSet<string>();
            return ended => ReadSiteAsync(topic, prefix, keys, changes, ended);
        }
    }

    /// <summary>
    /// Reports a site's changes while it has nodes. The keys that the watcher knows are reported as
    /// deleted when the site is removed, and after a failure, which may have hidden a deletion.
    /// </summary>
    private async Task ReadSiteAsync(
        JoinedTopic topic, string prefix, HashSet<string> keys,
        ChannelWriter<SiteChange<T>> changes, CancellationToken stop)
    {
        var site = SiteOf(topic);
        do
        {
            foreach (var key in keys.ToArray())
            {
                await ReportAsync(new(key, null)).ConfigureAwait(false);
            }

            await WaitForRosterAsync(site, hasNodes: true, stop).ConfigureAwait(false);
        }
        while (await WatchUntilRemovedAsync().ConfigureAwait(false));

        // Returns false when the node stops.
        async Task<bool> WatchUntilRemovedAsync()
        {
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
            var removed = WaitForRosterAsync(site, hasNodes: false, ending.Token);
            var watching = WatchSiteAsync(ending.Token);
            var first = await Task.WhenAny(removed, watching).ConfigureAwait(false);
            await ending.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(removed, watching)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await first.ConfigureAwait(false);
            return first == removed;
        }

        async Task WatchSiteAsync(CancellationToken ended)
        {
            var values = await OpenAsync(topic, ended).ConfigureAwait(false);
            await foreach (var change in values.WatchAsync(prefix, ended).ConfigureAwait(false))
            {
                await ReportAsync(change).ConfigureAwait(false);
            }
        }

        async ValueTask ReportAsync(LatestChange<T> change)
        {
            await changes.WriteAsync(new(site, change), stop).ConfigureAwait(false);
            _ = change.IsDeleted ? keys.Remove(change.Key) : keys.Add(change.Key);
        }
    }

    private async Task WaitForRosterAsync(string site, bool hasNodes, CancellationToken stop)
    {
        while (Sets.HasNodes(site) != hasNodes)
        {
            await Task.Delay(RosterInterval, node.Time, stop).ConfigureAwait(false);
        }
    }
}
