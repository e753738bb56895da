using Gossip.Actors;

namespace Gossip.Tests.Releases;

/// <summary>
/// Writes values and deletions that survive only in a snapshot of two parts, and some that follow
/// the snapshot.
/// </summary>
internal static class LatestScenario
{
    public static async Task WriteAsync(GossipNode node)
    {
        var prices = await node.OpenLatestAsync<string>(
            ReleaseLatest.Topic,
            new()
            {
                Keep = TimeSpan.FromSeconds(1),
                KeepBytes = 100,
                KeepDeletions = TimeSpan.FromDays(30),
            });
        await prices.PutAsync("apple", "1");
        await prices.PutAsync("fig", "2");
        await prices.PutAsync("pear", "3");
        await prices.DeleteAsync("pear");
        await prices.PutAsync("plum", "expired", new() { TimeToLive = TimeSpan.FromMinutes(30) });
        await prices.PutAsync("kiwi", "4", new()
        {
            Subject = "fruit.kiwi",
            Headers = new Dictionary<string, string> { ["to"] = "Zoë" },
            TimeToLive = TimeSpan.FromDays(1),
        });
        await prices.PutAsync("catalog/1", new string('a', 150_000));
        await prices.PutAsync("catalog/2", new string('b', 150_000));
        await prices.SnapshotAsync();
        await ReleaseHub.UntilAsync("retention has deleted the covered writes", async () =>
        {
            var first = await node.ReadAsync(new(ReleaseLatest.Topic), 0, 1, default);
            return first[0].Payloads[0].Headers.All(header => header.Key != LatestHeaders.Key);
        });

        await prices.PutAsync("apple", "5");
        await prices.DeleteAsync("fig");
        await prices.PutAsync("lime", "6");
    }
}
