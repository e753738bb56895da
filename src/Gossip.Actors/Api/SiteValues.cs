using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Gossip.Actors.Features.Fleets;
using Gossip.Actors.Features.Latest;

namespace Gossip.Actors.Api;

/// <summary>The latest values of all sites in one set, as a caller on the hub uses them.</summary>
internal sealed class SiteValues<T>(GossipNode node, string set, LatestOptions options)
    : ISiteValues<T>
    where T : notnull
{
    /// <summary>Beyond this, the changes of a slow watcher are merged by key.</summary>
    private const int BatchesWaitingMax = 16;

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
        var found = await ReadEachAsync(
            values => values.ListAsync(prefix, cancellationToken: cancellationToken),
            cancellationToken).ConfigureAwait(false);
        return [.. found.Select(value => new SiteValue<T>(value.Site, value.Item))];
    }

    public IAsyncEnumerable<SiteChange<T>> WatchAsync(
        string prefix = "", CancellationToken cancellationToken = default) =>
        FollowAsync(prefix, new(), cancellationToken).SelectMany(batch => batch);

    public async IAsyncEnumerable<IReadOnlyList<SiteChange<T>>> WatchBatchesAsync(
        string prefix = "", [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        var current = await ReadEachAsync(
            values => values.WatchBatchesAsync(prefix, cancellationToken)
                .FirstAsync(cancellationToken).AsTask(),
            cancellationToken).ConfigureAwait(false);
        var reported = new ReportedKeys();
        var first = current.Select(change => new SiteChange<T>(change.Site, change.Item)).ToList();
        first.ForEach(change => reported.Note(change.Site, [change.Change]));
        yield return first;
        await foreach (var batch in
            FollowAsync(prefix, reported, cancellationToken).ConfigureAwait(false))
        {
            yield return batch;
        }
    }

    private static string SiteOf(JoinedTopic topic) => ValuesLabel.Of(topic.Name)!.Site;

    /// <summary>These never wait for a catch-up, because a site can be offline for weeks.
    /// </summary>
    private async ValueTask<LatestValues<T>> OpenAsync(JoinedTopic topic, CancellationToken stop) =>
        _readers.GetValue(
            await Sets.FindOrOpenAsync(topic, stop).ConfigureAwait(false),
            open => new(node, open, waitsForCatchUp: false));

    /// <summary>Reads the sites that have nodes, in the order of their names.</summary>
    private async Task<IEnumerable<(string Site, TItem Item)>> ReadEachAsync<TItem>(
        Func<LatestValues<T>, Task<IReadOnlyList<TItem>>> read, CancellationToken stop)
    {
        var lists = await Task.WhenAll(Sets.TopicsOf(set)
            .Where(topic => Sets.HasNodes(SiteOf(topic))).OrderBy(SiteOf, StringComparer.Ordinal)
            .Select(ReadAsync)).ConfigureAwait(false);
        return lists.SelectMany(list => list);

        async Task<IEnumerable<(string, TItem)>> ReadAsync(JoinedTopic topic)
        {
            try
            {
                var site = SiteOf(topic);
                var values = await OpenAsync(topic, stop).ConfigureAwait(false);
                return (await read(values).ConfigureAwait(false)).Select(item => (site, item));
            }
            catch (GossipException e) when (e.Code != GossipErrorCodes.Stopped)
            {
                // The jobs of the topic have the same error, and report it.
                return [];
            }
        }
    }

    /// <summary>Returns how the values of all sites differ from what was reported.</summary>
    private async IAsyncEnumerable<SiteChange<T>[]> FollowAsync(
        string prefix, ReportedKeys reported, [EnumeratorCancellation] CancellationToken stop)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        var batches = Channel.CreateBounded<SiteChange<T>[]>(BatchesWaitingMax);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var reading = ReadAllAsync();
        try
        {
            await foreach (var batch in
                batches.Reader.ReadAllAsync(CancellationToken.None).ConfigureAwait(false))
            {
                stop.ThrowIfCancellationRequested();
                yield return batch;
            }

            stop.ThrowIfCancellationRequested();
        }
        finally
        {
            await ending.CancelAsync().ConfigureAwait(false);
            await reading.ConfigureAwait(false);
        }

        async Task ReadAllAsync()
        {
            try
            {
                await node.TopicsMatching(topic => Sets.IsInSet(topic, set)).RunAsync(
                    $"A watcher of the set '{set}'", set,
                    topic => ended => ReadSiteAsync(topic, prefix, reported, batches.Writer, ended),
                    ending.Token).ConfigureAwait(false);
            }
            finally
            {
                batches.Writer.Complete();
            }
        }
    }

    /// <summary>Reports a site's changes while it has nodes, and otherwise no keys for it.
    /// </summary>
    private async Task ReadSiteAsync(
        JoinedTopic topic, string prefix, ReportedKeys reported,
        ChannelWriter<SiteChange<T>[]> batches, CancellationToken stop)
    {
        var site = SiteOf(topic);
        do
        {
            if (!Sets.HasNodes(site))
            {
                await ReportAsync(reported.FindDifference(site, [])).ConfigureAwait(false);
                await WaitForRosterAsync(site, hasNodes: true, stop).ConfigureAwait(false);
            }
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
            await foreach (var (number, batch) in
                values.WatchBatchesAsync(prefix, ended).Index().ConfigureAwait(false))
            {
                await ReportAsync(number == 0 ? reported.FindDifference(site, batch) : batch)
                    .ConfigureAwait(false);
            }
        }

        async Task ReportAsync(IReadOnlyList<LatestChange<T>> changes)
        {
            if (changes.Count > 0)
            {
                await batches.WriteAsync([.. changes.Select(c => new SiteChange<T>(site, c))], stop)
                    .ConfigureAwait(false);
                reported.Note(site, changes);
            }
        }
    }

    private async Task WaitForRosterAsync(string site, bool hasNodes, CancellationToken stop)
    {
        while (Sets.HasNodes(site) != hasNodes)
        {
            await Task.Delay(RosterInterval, node.Time, stop).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// What one watcher knows. The watch of a site begins again after a failure, or when a restored
    /// hub replaces its topic, and would otherwise miss the deletions in between.
    /// </summary>
    private sealed class ReportedKeys
    {
        /// <summary>Each key has the place of its write, or null if that is unreadable.</summary>
        private readonly ConcurrentDictionary<string, ConcurrentDictionary<string, (Dot, int)?>>
            _sites = new();

        public void Note(string site, IReadOnlyList<LatestChange<T>> changes)
        {
            var keys = KeysOf(site);
            foreach (var change in changes)
            {
                if (change.IsDeleted)
                {
                    keys.TryRemove(change.Key, out _);
                }
                else
                {
                    keys[change.Key] = change.Current?.Place;
                }
            }
        }

        /// <summary>Returns the changes that lead to all current values of a site.</summary>
        public LatestChange<T>[] FindDifference(string site, IReadOnlyList<LatestChange<T>> current)
        {
            var keys = KeysOf(site);
            var gone = keys.Keys.Except(current.Select(change => change.Key));
            return
            [
                .. gone.Select(key => new LatestChange<T>(key, null)),
                .. current.Where(change =>
                    !keys.TryGetValue(change.Key, out var place) || place != change.Current?.Place),
            ];
        }

        private ConcurrentDictionary<string, (Dot, int)?> KeysOf(string site) =>
            _sites.GetOrAdd(site, _ => new(concurrencyLevel: 1, capacity: 0));
    }
}
