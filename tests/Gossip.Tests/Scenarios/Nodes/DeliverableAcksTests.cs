using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests.Hostile;

namespace Gossip.Tests.Nodes;

/// <summary>A peer counts toward the acknowledgements of a publish only if it can deliver it.
/// </summary>
[Row("G27")]
[Slow]
public sealed class DeliverableAcksTests
{
    private static readonly PublishOptions Order =
        new() { MessageId = "order-17", Acks = Acks.Peers(1) };

    [Fact]
    public async Task A_node_tells_an_author_what_waits_for_an_indirect_dependency_and_its_end()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        await using var author = await HostilePeer.MeetAsync(node);
        var (missing, blocked) = DependentEntries();
        var forge = new Forge(author.Keys);
        var first = WriteAfter(blocked, forge);

        // The second entry names no dependency itself.
        await author.PushAsync(blocked, first, forge.Next(first));
        await author.HearAsync<GossipMessage.Heads>(heads => Shows(heads, undelivered: 2));
        await author.PushAsync(missing);

        await author.HearAsync<GossipMessage.Heads>(heads => Shows(heads, undelivered: 0));
        Assert.Equal(4, (await Cluster.ReadAllAsync(node)).Count);

        bool Shows(GossipMessage.Heads heads, long undelivered) => heads.Rows.Any(row =>
            row.Log == forge.Log && row.Holdings.Head == 2 && row.Undelivered == undelivered);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_peer_counts_only_after_it_has_delivered(bool isRetryOnAnotherNode)
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var author = isRetryOnAnotherNode ? await cluster.StartAsync("b", null, node) : node;
        var receipt = await author.PublishAsync("news", "paid", Order with { Acks = Acks.Local });
        await Cluster.ConvergeAsync(1, node);
        if (isRetryOnAnotherNode)
        {
            await cluster.StopAsync(author);
            await Cluster.CompareAsync(node, 0);
        }

        var entry = Assert.Single(await node.ReadAsync(Cluster.Topic, 0, 1, default)).Entry;
        var stored = new LogDigest(
            entry.Header.Log, new(1, 1, IntervalSet.Empty), entry.Id.Hash.Prefix, null, 0);
        await using var peer = await HostilePeer.MeetAsync(
            node.Address!, with: hello => hello with { Level = ProtocolLimits.Level });
        await peer.SayAsync(HeadsOf(stored with { Undelivered = 1 }) with { IsQuery = true });
        await peer.HearAsync<GossipMessage.Heads>();

        var briefly = Order with { AcksTimeout = TimeSpan.FromMilliseconds(200) };
        await Assert.ThrowsAsync<AcknowledgementException>(
            () => node.PublishAsync("news", "paid", briefly));
        await peer.HearAsync<GossipMessage.Heads>(heads => heads.IsQuery);
        await peer.SayAsync(HeadsOf(stored));

        var retried = await node.PublishAsync("news", "paid", Order);
        Assert.Equal(receipt.Id, retried.Id);
        Assert.Equal($"{peer.Keys.Self}", Assert.Single(retried.Holders));
    }

    [Fact]
    public async Task A_dependency_that_only_the_publisher_has_skipped_does_not_block_it()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var peer = await cluster.StartAsync("b", null, node);
        var (missing, blocked) = DependentEntries();
        await using (var source = await HostilePeer.MeetAsync(node))
        {
            await source.PushAsync(blocked);
            await Siege.HoldsAsync(peer, blocked.Id);
        }

        await node.SkipEntriesAsync(Cluster.Topic, missing.Dot.Name);
        var receipt = await node.PublishAsync("news", "paid", Order);

        Assert.Equal($"{peer.Did}", Assert.Single(receipt.Holders));
        Assert.Empty(await Cluster.ReadAllAsync(peer));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_deleted_dependency_does_not_block_a_publish(bool isClosed)
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var former = await cluster.StartAsync("former", null, node);
        await Cluster.PublishAsync(former, "one");
        await Cluster.PublishAsync(former, "two");
        if (isClosed)
        {
            await former.EndLogAsync(Cluster.Topic, default);
        }

        await Cluster.ConvergeAsync(2, node, former);
        await cluster.StopAsync(former);
        await node.PurgeTopicAsync("news", force: true);
        var peer = await cluster.StartAsync("b", null, node);

        var receipt = await node.PublishAsync("news", "paid", Order);

        Assert.Equal($"{peer.Did}", Assert.Single(receipt.Holders));
    }

    private static GossipMessage.Heads HeadsOf(LogDigest row) => new(HostilePeer.Topic, [row]);

    private static (Entry First, Entry Second) DependentEntries()
    {
        var first = new Forge(P256Signer.Generate()).First();
        return (first, WriteAfter(first, new(P256Signer.Generate())));
    }

    private static Entry WriteAfter(Entry earlier, Forge author) => author.Write(
        1, EntryId.None, "later",
        header => header with { Clock = [new(earlier.Header.Log, 1, earlier.Id.Hash.Prefix)] });
}
