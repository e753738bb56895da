using Gossip.Actors.Api.Maintenance;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Library;

/// <summary>A node that is restored from a backup gets the rest from its peers.</summary>
[Row("E5")]
public sealed class RestoredNodeTests
{
    [Fact]
    public async Task A_restored_node_catches_up_with_a_peer_and_has_the_same_root()
    {
        await using var cluster = new Cluster();
        var peer = await cluster.StartAsync("peer", null);
        var original = await cluster.StartAsync("original", null, peer);
        await Cluster.PublishAsync(original, "in the backup");
        var backup = cluster.DirectoryOf("backup.zip");
        GossipBackup.Write(cluster.DirectoryOf("original"), backup, null, default);
        await Cluster.PublishAsync(original, "after the backup");
        await Cluster.ConvergeAsync(2, original, peer);
        await cluster.StopAsync(original);
        await Cluster.PublishAsync(peer, "from the peer");

        GossipBackup.Restore(backup, cluster.DirectoryOf("restored"), null, default);
        var restored = await cluster.StartAsync("restored", null, peer);
        await Cluster.PublishAsync(restored, "after the restore");

        await Cluster.ConvergeAsync(4, restored, peer);
        var status = await Cluster.StatusAsync(restored);
        Assert.Equal(original.Did, restored.Did);
        Assert.Equal((await Cluster.StatusAsync(peer)).Root, status.Root);
        Assert.Empty(status.Closures);
    }
}
