using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Releases;

/// <summary>
/// Reads the age of an entry that the hub of a fixture copied from a member before its clock
/// jumped. Retention deletes entries by that age.
/// </summary>
internal static class ReleaseAges
{
    public const string Feature = "ages";

    public static readonly TopicName Topic = new("archive");

    public static async Task<List<string>> ContinueAsync(ReleaseHub hub)
    {
        await using var node = await hub.StartAsync();
        List<string> lines = [];
        await node.EntityTopicOf(Topic).ReadStoreAsync(async (store, topic) =>
        {
            var ages = StoreFeatures.Of(store).EntryAges!;
            var measured = await ages.MeasureAsync(new(topic), default);
            lines.AddRange(
                from range in measured.Ranges!.Values
                let entry = range.First
                let age = entry.AgeAtArrival
                select $"entry {entry.Seq} stamped={entry.Stamped} arrived={entry.Arrived} "
                    + $"expiry-age={age.ForExpiry} order-age={age.ForOrder}");
        });
        return lines;
    }
}
