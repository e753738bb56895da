using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests.Nodes;

/// <summary>When a peer without a lasting disk counts as a copy.</summary>
[Row("G11")]
[Slow]
public sealed class PeerWithoutDiskTests : IAsyncLifetime, IDisposable
{
    private const string News = "news";
    private static readonly PublishOptions OnePeer =
        new() { Acks = Acks.Peers(1), MessageId = "id" };

    private readonly LoggedWarnings _log = new() { Level = LogLevel.Information };

    private Cluster Nodes => field ??= new(new MemoryNetwork()) { Logs = _log };

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Nodes.DisposeAsync().AsTask();

    public void Dispose() => _log.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_publisher_with_a_disk_waits_for_a_peer_with_a_disk(bool isEphemeral)
    {
        var node = await Nodes.StartAsync("node", OnDisk);
        var worker = await Nodes.StartAsync(
            "worker", o => isEphemeral ? OnDisk(o) with { EphemeralDisk = true } : InMemory(o),
            node);
        await ReplicateAsync(node, worker);

        var missing = await ExpectMissingAsync(node, peers: 1);
        var peer = await Nodes.StartAsync("peer", OnDisk, node);
        var receipt = await node.PublishAsync(News, "a", OnePeer);

        Assert.Contains($"in memory: {worker.Did.Tail}", missing.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("has joined", missing.Message, StringComparison.Ordinal);
        Assert.Equal([$"{peer.Did}"], receipt.Holders);
    }

    [Fact]
    public async Task The_error_says_when_no_peer_has_joined_the_topic()
    {
        var node = await Nodes.StartAsync("node", OnDisk);
        await Nodes.StartAsync("member", options => OnDisk(options) with { Topics = [] }, node);

        var missing = await ExpectMissingAsync(node, peers: 1);

        Assert.Contains("No connected peer has joined", missing.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_retry_does_not_count_an_author_without_a_disk()
    {
        var node = await Nodes.StartAsync("node", OnDisk);
        var worker = await Nodes.StartAsync("worker", InMemory, node);
        await ReplicateAsync(worker, node);

        var missing = await ExpectMissingAsync(node, peers: 1);

        Assert.Empty(missing.Published[0].Holders);
    }

    [Fact]
    public async Task A_publisher_in_memory_counts_it_only_while_no_member_has_a_disk()
    {
        var node = await Nodes.StartAsync("node", InMemory);
        var worker = await Nodes.StartAsync("worker", InMemory, node);
        Assert.Equal([$"{worker.Did}"], (await node.PublishAsync(News, "a", OnePeer)).Holders);

        var member = await Nodes.StartAsync("member", OnDisk, node);
        await ReplicateAsync(node, worker, member);
        await ExpectMissingAsync(node, peers: 2);
        Assert.Equal([$"{member.Did}"], (await node.PublishAsync(News, "a", OnePeer)).Holders);

        await Nodes.StopAsync(member);
        await UntilConnectedAsync(node, peers: 1);
        Assert.Equal([$"{worker.Did}"], (await node.PublishAsync(News, "a", OnePeer)).Holders);
    }

    [Fact]
    public async Task A_stranger_or_a_member_without_the_topic_does_not_make_a_disk_necessary()
    {
        var node = await Nodes.StartAsync("node", InMemory);
        var worker = await Nodes.StartAsync("worker", InMemory, node);
        await Nodes.StartAsync("member", options => OnDisk(options) with { Topics = [] }, node);
        var stranger = await Nodes.StartAsync("stranger", null, node);
        await Cluster.UntilAsync(
            () => Task.FromResult(node.Status().PeersConnected == 3), () => "A peer is missing.");
        await UntilConnectedAsync(node, peers: 2);

        var receipt = await node.PublishAsync(News, "a", new() { Acks = Acks.Peers(2) });

        Assert.Equivalent(new[] { $"{worker.Did}", $"{stranger.Did}" }, receipt.Holders);
    }

    [Fact]
    public async Task It_counts_in_a_memory_topic()
    {
        var node = await Nodes.StartAsync("node", OnDisk);
        var worker = await Nodes.StartAsync("worker", InMemory, node);
        await worker.JoinAsync(new TopicName("memory:live"));

        var receipt = await node.PublishAsync("memory:live", "a", OnePeer);

        Assert.Equal([$"{worker.Did}"], receipt.Holders);
    }

    [Fact]
    [Row("G57")]
    public async Task Its_copy_permits_neither_a_purge_nor_leaving()
    {
        var node = await Nodes.StartAsync("node", options => OnDisk(options) with { Topics = [] });
        await node.JoinAsync(new TopicName(News));
        await ReplicateAsync(node, await Nodes.StartAsync("worker", InMemory, node));

        var purge = await Assert.ThrowsAsync<GossipException>(() => node.PurgeTopicAsync(News));
        var leave = await Assert.ThrowsAsync<GossipException>(() => node.LeaveTopicAsync(News));

        Assert.Equal(("force-required", "force-required"), (purge.Code, leave.Code));
        Assert.Equal(1, (await node.PurgeTopicAsync(News, force: true)).Messages);
    }

    [Fact]
    public async Task A_stopping_node_serves_it_but_reports_the_entries_as_unconfirmed()
    {
        var node = await Nodes.StartAsync("node", options => Passive(OnDisk(options)));
        var worker = await Nodes.StartAsync("worker", options => Passive(InMemory(options)), node);
        await Cluster.CompareAsync(node, peers: 1);
        await node.PublishAsync(News, "a");

        await Nodes.StopAsync(node);

        await Cluster.ConvergeAsync(1, worker);
        Assert.NotEmpty(_log.With("1 in 'news'"));
    }

    [Fact]
    public async Task A_stopping_node_hands_over_to_a_disk_what_a_member_in_memory_already_has()
    {
        var node = await Nodes.StartAsync("node", options => Passive(InMemory(options)));
        var worker = await Nodes.StartAsync("worker", options => Passive(InMemory(options)), node);
        var member = await Nodes.StartAsync("member", options => Passive(OnDisk(options)), node);
        await Cluster.CompareAsync(node, peers: 2);
        await node.PublishAsync(News, "a");
        await Cluster.CompareAsync(worker, peers: 1);
        await Cluster.CompareAsync(worker, peers: 1);

        await Nodes.StopAsync(node);

        await Cluster.ConvergeAsync(1, member);
        Assert.Empty(_log.With("1 in 'news'"));
    }

    [Fact]
    public async Task A_delayed_message_does_not_wait_for_it()
    {
        var node = await Nodes.StartAsync("node", OnDisk);
        var worker = await Nodes.StartAsync("worker", InMemory, node);
        var topic = TopicRef.Public(Cluster.Topic);
        await node.PublishAsync(News, "far", new() { Delay = TimeSpan.FromDays(1) });
        await UntilScheduledAsync(worker, topic, 1);

        await node.PublishAsync(News, "near", new() { Delay = TimeSpan.FromMilliseconds(200) });

        await Cluster.ConvergeAsync(1, node, worker);
        await UntilScheduledAsync(node, topic, 1);
    }

    private static Task UntilScheduledAsync(GossipNode node, TopicRef topic, int count) =>
        Cluster.UntilAsync(
            async () => (await node.DelayedMessages.ListAsync(topic, null, 9, default)).Length
                == count,
            () => $"The node does not have {count} schedules.");

    private static Task UntilConnectedAsync(GossipNode node, int peers) => Cluster.UntilAsync(
        () => Task.FromResult(node.ConnectedPeersOf(News).Count == peers),
        () => $"The topic does not have {peers} peers.");

    /// <summary>Publishes a message, and waits until the author knows that all peers have it.
    /// </summary>
    private static async Task ReplicateAsync(GossipNode author, params GossipNode[] peers)
    {
        await author.PublishAsync(News, "a", OnePeer with { Acks = Acks.Local });
        await Cluster.ConvergeAsync(1, [author, .. peers]);
        await Cluster.CompareAsync(author, peers.Length);
        await UntilConnectedAsync(author, peers.Length);
    }

    private static Task<AcknowledgementException> ExpectMissingAsync(GossipNode node, int peers)
    {
        var brief = OnePeer with
        {
            Acks = Acks.Peers(peers),
            AcksTimeout = TimeSpan.FromSeconds(1),
        };
        return Assert.ThrowsAsync<AcknowledgementException>(
            () => node.PublishAsync(News, "a", brief));
    }

    /// <summary>Entries then move only in the rounds that a test or a shutdown starts.</summary>
    private static GossipOptions Passive(GossipOptions options) => options with
    {
        Push = false,
        Times = options.Times with
        {
            RoundInterval = TimeSpan.FromHours(1),
            StopTimeout = TimeSpan.FromMinutes(2),
        },
    };

    private GossipOptions OnDisk(GossipOptions options) =>
        options with { MemberSecretFile = Nodes.DirectoryOf("secret") };

    private GossipOptions InMemory(GossipOptions options) =>
        OnDisk(options) with { DataDirectory = null };
}
