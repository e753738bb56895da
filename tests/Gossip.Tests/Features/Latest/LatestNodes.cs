using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Latest;

/// <summary>Helpers for real nodes that compact their latest-value topics without delay.</summary>
internal static class LatestNodes
{
    public const string Topic = "news";

    public static GossipOptions Hurried(string _, GossipOptions options) => options with
    {
        Retention = options.Retention with
        {
            Grace = TimeSpan.Zero,
            SweepInterval = TimeSpan.FromMilliseconds(100),
        },
    };

    public static async Task<string> ShowAsync(this ILatestValues<string> values) =>
        string.Join(' ', (await values.ListAsync()).Select(v => $"{v.Key}={v.Value}"));

    public static async Task BecomesAsync(this ILatestValues<string> values, string expected)
    {
        var shown = "";
        await Cluster.UntilAsync(
            async () => (shown = await values.ShowAsync()) == expected, () => $"has '{shown}'");
    }

    public static async Task UntilAsync<T>(
        this ILatestValues<T> values, Func<LatestStatus, bool> condition)
        where T : notnull
    {
        LatestStatus? status = null;
        await Cluster.UntilAsync(
            async () => condition(status = await values.GetStatusAsync()), () => $"{status}");
    }

    public static Task UntilDeletedAsync(GossipNode node, PublishReceipt write) =>
        Cluster.UntilAsync(async () => !await HoldsAsync(node, write), () => "it is still stored");

    public static async Task<bool> HoldsAsync(GossipNode node, PublishReceipt write) =>
        await node.FindAsync(EntryOf(write)) is not null;

    public static EntryId EntryOf(PublishReceipt write) => MessageOrigin.EntryOf(write.Id)!.Value;

    public static async Task<string> CodeOfAsync(Func<Task> call) =>
        (await Assert.ThrowsAnyAsync<GossipException>(call)).Code;
}
