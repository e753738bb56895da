using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>Composes the status of topics from their latest reports and the store.</summary>
internal sealed class TopicStatusReader(
    StoreAccess storage, NodeReadModel shown, DeliveryWatermarks watermarks, CarriedTopics topics)
{
    private readonly TopicFigures _figures = new((topic, stop) =>
        storage.AskAsync(store => store.StatisticsAsync(topic, stop)));

    /// <summary>
    /// Connected peers, by topic, with which no comparison has ended equal since they connected:
    /// they may hold entries that this node lacks. A topic that has no peers is listed with 0.
    /// </summary>
    public IEnumerable<(TopicName Topic, int Peers)> NotCaughtUp =>
        from carried in topics.All
        let lags = shown.Latest<StatusView.Topic>(carried.Id)?.Lags ?? []
        let peers = lags.Count(lag => lag.ComparedAt == 0)
        where peers > 0 || lags.IsEmpty
        select (carried.Name, peers);

    public async Task<TopicStatus> ReadAsync(TopicId id, TopicName name, CancellationToken stop)
    {
        var topic = shown.Latest<StatusView.Topic>(id);
        var delivery = shown.Latest<StatusView.Delivery>(id);
        var statistics = await _figures.StatisticsAsync(id, delivery, stop).ConfigureAwait(false);
        var rows = topic?.Rows ?? ImmutableSortedDictionary<LogId, LogDigest>.Empty;
        return new(
            name, id, _figures.Root(id, rows), statistics, delivery?.Position ?? 0,
            delivery?.Clock ?? VectorClock.Zero, [.. rows.Values], topic?.Lags ?? [],
            delivery?.Blocked ?? [], delivery?.Closures ?? [],
            shown.Latest<StatusView.Policy>(id)?.Said)
        {
            Lost = delivery?.Lost ?? [],
            Scope = topics.ScopeOf(id),
            Delivered = watermarks.CountBetween(id, 0, delivery?.Position ?? 0),
        };
    }
}
