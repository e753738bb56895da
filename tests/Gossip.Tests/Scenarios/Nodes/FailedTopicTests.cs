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

    [Fact]
    public async Task A_full_disk_is_logged_again_only_after_the_topic_has_stored_something()
    {
        using var log = new LoggedWarnings();
        var clock = new ShiftedClock();
        await using var cluster = new Cluster { Logs = log, Time = _ => clock };
        Directory.CreateDirectory(cluster.DirectoryOf("store"));
        await using var store = await SqliteStore.OpenAsync(cluster.DirectoryOf("store"), default);
        var node = await cluster.StartAsync("a", null, store);

        await FailLaterAsync();
        await FailLaterAsync();
        Assert.Single(log.With("Topic 'news' failed"));
        await Cluster.PublishAsync(node, "stored");
        await FailLaterAsync();

        Assert.Equal(2, log.With("Topic 'news' failed").Length);
        await cluster.StopAsync(node);

        async Task FailLaterAsync()
        {
            clock.Skip(TimeSpan.FromMinutes(1));
            store.Writer.Committing = _ => throw new StoreException(StoreFault.Full, "No room.");
            await Assert.ThrowsAsync<GossipException>(() => Cluster.PublishAsync(node, "refused"));
            store.Writer.Committing = _ => { };
            await Cluster.UntilAsync(
                async () =>
                    await Record.ExceptionAsync(() => node.LanesAsync(Cluster.Topic)) is null,
                () => "the topic has not restarted");
        }
    }
}
