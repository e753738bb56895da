using Gossip.Actors;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>Runs a latest-value topic beside a node of the last release.</summary>
[Slow]
[Row("G30")]
public sealed class LatestUpgradeTests
{
    private const string Topic = RunningBuild.PublicTopic;

    [Theory]
    [WithRelease(Builds.LastRelease)]
    public async Task An_old_node_relays_the_topic_while_the_others_compact_it(string release)
    {
        await using var cluster = new Cluster();
        using var old =
            await RunningBuild.StartAsync(release, cluster.DirectoryOf("old"));
        var retention = new GossipRetentionOptions
        {
            Grace = TimeSpan.Zero,
            SweepInterval = TimeSpan.FromMilliseconds(100),
        };

        // The old node first meets a log whose beginning is already deleted.
        var writer = await StartAsync("writer");
        await (await writer.OpenLatestAsync<string>(Topic)).PutAsync("first", "kept");
        await WriteAndCompactAsync(writer, round: 0);
        await cluster.StopAsync(writer);
        GossipNode[] nodes =
            [await StartAsync("writer", old.Listen), await StartAsync("other", old.Listen)];
        await ExpectAsync(nodes[1], round: 0);

        for (var round = 1; round <= 4; round++)
        {
            await old.PublishAsync(Topic, "without a key");
            await WriteAndCompactAsync(nodes[round % 2], round);
            await ExpectAsync(nodes[(round + 1) % 2], round);
        }

        await Task.WhenAll(nodes.Select(node => Cluster.CompareAsync(node, peers: 1)));
        await old.StopAsync();

        Task<GossipNode> StartAsync(string name, params string[] peers) => cluster.StartAsync(
            name, o => o with { Bootstrap = peers, Retention = retention });

        async Task ExpectAsync(GossipNode node, int round)
        {
            var values = await node.OpenLatestAsync<string>(Topic);
            await old.UntilAsync($"the keys of round {round}", async () =>
                (await values.ListAsync()).Select(v => v.Key).SequenceEqual([$"{round}", "first"])
                && !(await values.GetStatusAsync()).IsIncomplete);
        }
    }

    private static async Task WriteAndCompactAsync(GossipNode node, int round)
    {
        var values = await node.OpenLatestAsync<string>(Topic);
        var receipts = await values.WriteAsync(
            [LatestWrite.Delete($"{round - 1}"), LatestWrite.Put($"{round}", "value")]);
        await values.SnapshotAsync();
        var entry = MessageOrigin.EntryOf(receipts[0].Id)!.Value;
        await Cluster.UntilAsync(
            async () => await node.FindAsync(entry) is null, () => "the write is still stored");
    }
}
