using System.Collections.Concurrent;

namespace Gossip.Actors.Features.Fleets;

/// <summary>Adds the lag and the time of the last message to the status of each site.</summary>
internal sealed class SiteFigures(
    HubTopics hub, SiteRoster roster, CarriedTopics topics, NodeFacts facts, StoreAccess storage,
    SharedKeys sharedKeys)
{
    /// <summary>A site's last message is usually among so many of its topic's last entries.
    /// </summary>
    private const int RecentEntries = 16;

    /// <summary>The dashboard asks every second, so the store is read only after a change.
    /// </summary>
    private readonly ConcurrentDictionary<TopicId, Arrival> _arrivals = new();

    public async Task<List<SiteStatus>> ListAsync(CancellationToken stop)
    {
        var otherLags = hub.Common.Concat(hub.Values).SelectMany(LagsIn)
            .ToLookup(lag => lag.Did, lag => lag.Behind);
        var shared = sharedKeys.Find().Select(key => $"{key}").ToHashSet();
        var sites = new List<SiteStatus>();
        foreach (var site in roster.List())
        {
            var topic = new TopicName(site.Topic);
            sites.Add(site with
            {
                LastMessage = await FindLastArrivalAsync(topic, stop).ConfigureAwait(false),
                SharedKeys = [.. site.Nodes.Where(shared.Contains)],
                Lag = LagsIn(topic).Where(lag => site.Nodes.Contains(lag.Did))
                    .Max(lag => (long?)lag.Behind + otherLags[lag.Did].Sum()),
            });
        }

        return sites;
    }

    private IEnumerable<LagView> LagsIn(TopicName topic) =>
        topics.Find(topic) is { } found ? facts.ComparisonsOf(found.Id).DistinctBy(l => l.Did) : [];

    private async Task<DateTimeOffset?> FindLastArrivalAsync(
        TopicName topic, CancellationToken stop)
    {
        if (topics.Find(topic) is not { Id: var id } || facts.DeliveryOf(id) is not { } delivery)
        {
            return null;
        }

        if (_arrivals.TryGetValue(id, out var known) && known.Position == delivery.Position)
        {
            return known.Time;
        }

        var hubNodes = roster.HubNodesOf(topic);
        var changed =
            from head in delivery.Clock.Components
            where !hubNodes.Contains(head.Key.Author) && head.Value != known?.Heads.Get(head.Key)
            select new Dot(head.Key, head.Value);

        // A site has a log for each offline start, and reading all their heads can take minutes.
        var recent = known is null
            ? await FindRecentAsync(id, delivery.Position, hubNodes, stop).ConfigureAwait(false)
            : null;
        var heads = recent is null ? changed : [recent.Dot];
        var times = await Task.WhenAll(heads.Select(h => ReadArrivalAsync(id, h.Log, h.Seq, stop)))
            .ConfigureAwait(false);
        var last = times.Append(known?.Time).Max();
        _arrivals[id] = new(delivery.Position, delivery.Clock, last);
        return last;
    }

    private async Task<Entry?> FindRecentAsync(
        TopicId topic, long end, Did[] hubNodes, CancellationToken stop)
    {
        for (var after = end - 1; after >= Math.Max(0, end - RecentEntries); after--)
        {
            var page = await storage
                .AskAsync(store => store.ReadDeliveredAsync(topic, after, 1, int.MaxValue, stop))
                .ConfigureAwait(false);
            if (page is [{ Entry: var entry }] && !hubNodes.Contains(entry.Dot.Log.Author))
            {
                return entry;
            }
        }

        return null;
    }

    private Task<DateTimeOffset?> ReadArrivalAsync(
        TopicId topic, LogId log, long slot, CancellationToken stop) =>
        storage.AskAsync<DateTimeOffset?>(async store =>
            await HeaderReader.LocateAsync(store, topic, log, slot, stop).ConfigureAwait(false)
                is { } stored
                ? DateTimeOffset.FromUnixTimeMilliseconds(stored.ArrivedAt)
                : null);

    private sealed record Arrival(long Position, VectorClock Heads, DateTimeOffset? Time);
}
