using System.Collections.Immutable;

namespace Gossip.Actors.Node.Status;

/// <summary>Composes the status of topics from their latest reports and the store.</summary>
internal sealed class TopicStatusReader(
    StoreAccess storage, NodeReadModel shown, DeliveryWatermarks watermarks, CarriedTopics topics,
    TopicConditions conditions)
{
    private readonly TopicFigures _figures = new((topic, stop) =>
        storage.AskAsync(store => store.StatisticsAsync(topic, stop)));

    /// <summary>Reads only what each topic stores, without listing and hashing its logs.</summary>
    public async Task<ImmutableArray<(TopicName Name, StoreStatistics Statistics)>>
        ReadStatisticsAsync(CancellationToken stop)
    {
        var all = ImmutableArray.CreateBuilder<(TopicName, StoreStatistics)>();
        foreach (var (id, name) in topics.All.ToArray())
        {
            var delivery = shown.Latest<StatusView.Delivery>(id);
            var stored = await _figures.StatisticsAsync(id, delivery, stop).ConfigureAwait(false);
            all.Add((name, stored));
        }

        return all.DrainToImmutable();
    }

    public async Task<TopicStatus> ReadAsync(TopicId id, TopicName name, CancellationToken stop)
    {
        var topic = shown.Latest<StatusView.Topic>(id);
        var delivery = shown.Latest<StatusView.Delivery>(id);
        var statistics = await _figures.StatisticsAsync(id, delivery, stop).ConfigureAwait(false);
        var rows = topic?.Table ?? DigestTable.Empty;
        var fitness = conditions.LastReportOf(id);
        var limits = storage.Features.IsReadOnly
            ? new()
            {
                KeepReason = TopicLimitStatus.UnknownReason,
                BytesMaxReason = TopicLimitStatus.UnknownReason,
            }
            : LimitReasons.Describe(name, topics.ReportOf(id).Limits);
        return new(
            name, id, _figures.Root(id, rows), statistics, delivery?.Position ?? 0,
            delivery?.Clock ?? VectorClock.Zero, [.. rows.Values], topic?.Lags ?? [],
            delivery?.Waiting ?? [], delivery?.Closures ?? [],
            shown.Latest<StatusView.Policy>(id)?.Said)
        {
            // In a memory topic, entries that have gone from all peers are normal.
            Lost = name.IsInMemory ? [] : delivery?.Lost ?? [],
            Condition = fitness.Condition,
            ConditionReason = conditions.Explain(id, fitness),
            Limits = limits with
            {
                ShorterPeers = topic?.Uncounted.Shorter ?? [],
                PeersWithoutDisk = topic?.Uncounted.WithoutDisk ?? [],
            },
            Scope = topics.ScopeOf(id),
            Delivered = watermarks.CountBetween(id, 0, delivery?.Position ?? 0),
        };
    }
}
