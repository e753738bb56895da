using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Node.Topics.Fitness;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Accidents;

/// <summary>
/// A node is started from an image that was made while it still expected entries from its peers.
/// Its store cannot detect that, so here the lost messages are written on a second store.
/// </summary>
[Row("G34")]
[Slow]
public sealed class EarlyImageTests : IAsyncLifetime
{
    private const long Skipped = 1_000_000;

    private readonly Cluster _cluster = new(new MemoryNetwork());

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task An_image_from_the_first_catch_up_is_reported_and_skips_positions()
    {
        var node = await StartFromImageAsync(MarkAsCatchingUpAsync);

        Assert.InRange(await PositionOfLostAsync(node), Skipped, long.MaxValue);
        await HubAndSites.UntilAsync(
            () => NodeStore.IsRestored(node), "the node reports the rollback");
    }

    [Fact]
    public async Task An_image_from_the_recovery_after_a_restore_skips_positions_again()
    {
        var node = await StartFromImageAsync(store => store.SetRecoveringKeysAsync(true));

        Assert.InRange(await PositionOfLostAsync(node), Skipped, long.MaxValue);
    }

    [Fact]
    public async Task An_image_from_before_a_topic_was_joined_is_reported_and_skips_positions()
    {
        await _cluster.StopAsync(await _cluster.StartAsync("a", WithOtherTopic));
        var peer = await _cluster.StartAsync("peer", null);
        var node = await _cluster.StartAsync("a", o => o with { DataDirectory = null }, peer);
        await node.PublishAsync("news", "lost", new() { Acks = Acks.Peers(1) });
        await _cluster.StopAsync(node);

        node = await _cluster.StartAsync("a", WithOtherTopic, peer);
        await node.JoinAsync(Cluster.Topic);

        Assert.InRange(await PositionOfLostAsync(node), Skipped, long.MaxValue);
        await HubAndSites.UntilAsync(
            () => NodeStore.IsRestored(node), "the node reports the rollback");

        static GossipOptions WithOtherTopic(GossipOptions options) =>
            options with { Topics = [new TopicName("other")] };
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Own_entries_that_return_to_a_rejoined_topic_are_no_rollback(bool restarts)
    {
        var peer = await _cluster.StartAsync("peer", null);
        var node = await _cluster.StartAsync("a", null, peer);
        await node.PublishAsync("news", "before", new() { Acks = Acks.Peers(1) });
        var address = peer.Address;
        await _cluster.StopAsync(node);
        await _cluster.StopAsync(peer);
        node = await _cluster.StartAsync("a", Dialing);
        await node.LeaveTopicAsync("news", force: true);
        await node.JoinAsync(Cluster.Topic);
        if (restarts)
        {
            await _cluster.StopAsync(node);
            node = await _cluster.StartAsync("a", Dialing);
        }

        peer = await _cluster.StartAsync("peer", null, node);

        await Cluster.ConvergeAsync(1, node, peer);
        Assert.False(NodeStore.IsRestored(node));
        Assert.Equal(restarts, (await Cluster.StatusAsync(node)).Position > Skipped);

        GossipOptions Dialing(GossipOptions options) => options with
        {
            Bootstrap = [address!],
            Topics = [],
            Times = options.Times with { CatchUpTimeout = TimeSpan.FromMinutes(10) },
        };
    }

    private static Task MarkAsCatchingUpAsync(SqliteStore store) =>
        new CatchUpMarks(store).WriteAsync([Cluster.Topic], CatchUpMark.Unfinished);

    private static async Task<long> PositionOfLostAsync(GossipNode node) =>
        (await node.SubscribeAsync<string>("news").FirstAsync(message => message.Value == "lost"))
        .Position.Position;

    private async Task<GossipNode> StartFromImageAsync(Func<SqliteStore, Task> prepareImage)
    {
        var node = await _cluster.StartAsync("a", null);
        await node.PublishAsync("news", "before");
        await _cluster.StopAsync(node);
        await using (var image = await SqliteStore.OpenAsync(_cluster.DirectoryOf("a"), default))
        {
            await prepareImage(image);
        }

        var peer = await _cluster.StartAsync("peer", null);
        node = await _cluster.StartAsync("a", o => o with { DataDirectory = null }, peer);
        await node.PublishAsync("news", "lost", new() { Acks = Acks.Peers(1) });
        await _cluster.StopAsync(node);
        return await _cluster.StartAsync("a", null, peer);
    }
}
