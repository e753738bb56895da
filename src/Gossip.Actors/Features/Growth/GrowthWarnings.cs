namespace Gossip.Actors.Features.Growth;

/// <summary>Describes the quotas that are exceeded, and the topics that grow for ever.</summary>
internal static class GrowthWarnings
{
    /// <summary>The topic of a warning is null if it concerns the whole node.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public static async Task<List<(TopicName? Topic, string Text)>> ReadAsync(
        Func<TopicName, bool> deletesFrom, StoreAccess storage, NodeReadModel readModel,
        DeliveryWatermarks watermarks, CarriedTopics topics, UnlimitedGrowth growth,
        CancellationToken stop)
    {
        var warnings = (readModel.Latest<StatusView.Stored>()?.Overruns ?? [])
            .Select(overrun => (overrun.Topic, overrun.Text)).ToList();
        foreach (var (id, name) in topics.All
            .Where(topic => topic.Name.IsPublic && !deletesFrom(topic.Name)))
        {
            if (await EntityClasses.AreRecentAsync(storage, watermarks, id, stop)
                .ConfigureAwait(false))
            {
                warnings.Add((
                    name,
                    $"Topic '{name}' grows with every change of its kv keys or entities, because "
                    + "a public topic has no checkpoints. To limit its size, use an owned topic "
                    + "with retention: gossip topics create LABEL --keep-bytes BYTES"));
            }
        }

        if (await growth.FindAdviceAsync(stop).ConfigureAwait(false) is { } advice)
        {
            warnings.Add((null, advice));
        }

        return warnings;
    }
}
