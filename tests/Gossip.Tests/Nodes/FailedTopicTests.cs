using Gossip.Actors;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;

namespace Gossip.Tests.Nodes;

public sealed class FailedTopicTests
{
    [Fact]
    public async Task The_warning_about_a_failed_topic_names_the_topic()
    {
        var log = new LoggedWarnings();
        await using var cluster = new Cluster(new MemoryNetwork()) { Logs = log };
        Directory.CreateDirectory(cluster.DirectoryOf("store"));
        await using var store = await SqliteStore.OpenAsync(cluster.DirectoryOf("store"), default);
        var node = await cluster.StartAsync("a", null, store);
        store.Writer.Committing = _ => throw new StoreException(StoreFault.Full, "No room.");

        await Assert.ThrowsAsync<GossipException>(() => Cluster.PublishAsync(node, "refused"));

        Assert.StartsWith(
            "Topic 'news' failed", log.With("will restart shortly")[0], StringComparison.Ordinal);
        await cluster.StopAsync(node);
    }
}
