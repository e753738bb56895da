using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.Tests.Releases;

/// <summary>Reads and changes the latest values of a hub fixture.</summary>
internal static class ReleaseLatest
{
    public const string Feature = "latest";
    public const string Topic = "prices";

    public static async Task<List<string>> ContinueAsync(ReleaseHub hub)
    {
        List<string> lines = [];
        await using (var node = await hub.StartAsync())
        {
            // The node must remember the topic and its options before the application opens it.
            var options = node.Latest.Find(TopicId.OfPublic(new(Topic)))?.Compactor.Options;
            lines.Add($"keep={options?.Keep} keep-bytes={options?.KeepBytes} "
                + $"keep-deletions={options?.KeepDeletions}");

            var prices = await node.OpenLatestAsync<string>(Topic);
            lines.AddRange((await prices.ListAsync()).Select(Describe));
            lines.Add(await DescribeStatusAsync(prices));
            await ChangeAsync(prices);
        }

        await using var restarted = await hub.StartAsync();
        var changed = await restarted.OpenLatestAsync<string>(Topic);
        var values = (await changed.ListAsync()).Select(value => $"{value.Key}={TextOf(value)}");
        lines.Add($"after changes and a restart: {string.Join(", ", values)}");
        return lines;
    }

    /// <summary>The writes with an old version must lose against the stored deletions.</summary>
    private static async Task ChangeAsync(ILatestValues<string> prices)
    {
        await prices.WriteAsync(
        [
            LatestWrite.Put("pear", "outdated") with { Version = 1 },
            LatestWrite.Put("fig", "outdated") with { Version = 1 },
            LatestWrite.Put("kiwi", "changed"),
            LatestWrite.Delete("lime"),
        ]);
        await prices.SnapshotAsync();
    }

    private static async Task<string> DescribeStatusAsync(ILatestValues<string> prices)
    {
        var status = await prices.GetStatusAsync();
        return $"malformed={status.Malformed} incomplete={status.IsIncomplete}";
    }

    private static string Describe(LatestValue<string> value) =>
        $"{value.Key}={TextOf(value)} version={value.Version} author={value.Author} "
        + $"subject={value.Subject} to={value.Headers.GetValueOrDefault("to")} "
        + $"expires={value.Expires:O}";

    private static string TextOf(LatestValue<string> value) =>
        value.Value.Length > 100 ? $"{value.Value.Length} characters" : $"'{value.Value}'";
}
