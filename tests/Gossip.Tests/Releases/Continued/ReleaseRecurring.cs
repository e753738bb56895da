using Gossip.Actors;

namespace Gossip.Tests.Releases;

/// <summary>
/// Continues the recurring messages of a node that was down for three days. The release writer
/// compiles this folder too. Existing lines must keep their form, as the reports have them.
/// </summary>
internal static class ReleaseRecurring
{
    public const string Topic = "reports";

    private static readonly RecurringMessageOptions Options = new()
    {
        TimeZone = TimeZoneInfo.FindSystemTimeZoneById("Asia/Tokyo"),
        MaxMissed = 10,
        Subject = "reports.due",
        Headers = new Dictionary<string, string> { ["to"] = "Zoë" },
    };

    /// <summary>Declares a message for 12:00 UTC, which is far from the start of each clock.
    /// </summary>
    public static Task DeclareAsync(GossipNode node, string name) =>
        node.DeclareRecurringMessageAsync(
            name, "0 21 * * *", Topic, at => $"{name} {at.ToUnixTimeSeconds()}", Options);

    /// <summary>Only the stored records say which occurrences the node has missed.</summary>
    public static async Task<List<string>> ContinueAsync(string folder)
    {
        await using var release = await ReleaseNode.StartAsync(
            ReleaseNode.Options(folder), new ReleaseClock());
        var node = release.Node;
        foreach (var name in new[] { "published", "only-declared" })
        {
            await DeclareAsync(node, name);
            await node.WaitUntilIdleAsync(ReleaseNode.Patience);
        }

        await node.PublishAsync(Topic, "end", new() { MessageId = "end" });
        var messages = await ReleaseHub.ReadUntilAsync(node, Topic, "end");
        return messages.ConvertAll(ReleaseHub.Describe);
    }
}
