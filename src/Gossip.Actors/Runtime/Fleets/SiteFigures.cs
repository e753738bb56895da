using System.Collections.Concurrent;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>Adds the lag and the time of the last message to the status of each site.</summary>
internal sealed class SiteFigures(
    HubTopics hub, SiteRoster roster, CarriedTopics topics, NodeFacts facts, StoreAccess storage,
    SharedKeys sharedKeys)
{
    /// <summary>The dashboard asks every second, so the store is read only after a change.
    /// </summary>
    private readonly ConcurrentDictionary<TopicId, (long Position, DateTimeOffset? Time)>
        _arrivals = new();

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
        var times = await Task.WhenAll(
            from head in delivery.Clock.Components
            where !hubNodes.Contains(head.Key.Author)
            select ReadArrivalAsync(id, head.Key, head.Value, stop)).ConfigureAwait(false);
        _arrivals[id] = (delivery.Position, times.Max());
        return times.Max();
    }

    private Task<DateTimeOffset?> ReadArrivalAsync(
        TopicId topic, LogId log, long slot, CancellationToken stop) =>
        storage.AskAsync<DateTimeOffset?>(async store =>
            await store.ReadHeadersAsync(topic, log, new(slot, slot), 1, stop).ConfigureAwait(false)
                is [{ Id: var entry }]
            && await store.LocateAsync(entry, entry, 1, stop).ConfigureAwait(false) is [var stored]
                ? DateTimeOffset.FromUnixTimeMilliseconds(stored.ArrivedAt)
                : null);
}
