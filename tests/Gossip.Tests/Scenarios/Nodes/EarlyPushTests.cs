using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Safety;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Nodes;

/// <summary>A publish that waits for a peer is sent to it while the author's commit runs.</summary>
[Slow]
public sealed class EarlyPushTests
{
    private static readonly PublishOptions OnePeer = new() { Acks = Acks.Peers(1) };

    private readonly GatedStore _store = new();
    private readonly LoggedWarnings _warnings = new();

    [Fact]
    public async Task The_peer_stores_it_first_but_the_receipt_waits_for_the_own_disk()
    {
        await using var cluster = NewCluster();
        var (author, peer, _) = await StartAsync(cluster);
        var gate = _store.Close();

        var publish = PublishAsync(author, "early");
        await UntilHeldAsync(peer, "early");
        Assert.False(publish.IsCompleted);
        gate.SetResult();

        Assert.Single((await publish).Holders);
    }

    [Theory]
    [InlineData(0, null, null)]
    [InlineData(1, "id", null)]
    [InlineData(1, null, "key")]
    [InlineData(1, null, null, true)]
    public async Task Other_publishes_leave_no_trace_if_their_commit_fails(
        int peers, string? id, string? key, bool forbidsEarlyPush = false)
    {
        await using var cluster = NewCluster();
        var (author, peer, _) = await StartAsync(cluster);
        var options = new PublishOptions
        {
            Acks = peers == 0 ? Acks.Local : Acks.Peers(peers),
            MessageId = id,
            ForbidsEarlyPush = forbidsEarlyPush,
            Key = key is null ? null : new PublishKey(key),
        };

        _store.Close().SetException(new StoreException(StoreFault.Full, "The disk is full."));
        await Assert.ThrowsAsync<GossipException>(() => PublishAsync(author, "failed", options));
        await PublishAfterFailureAsync(author, "next");

        Assert.Equal(["1", "2", "3", "next"], await Cluster.ReadAllAsync(peer));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_a_failed_commit_the_entry_returns_without_a_fork_or_an_alarm(
        bool isOutcomeUnknown)
    {
        await using var cluster = NewCluster();
        var (author, peer, log) = await StartAsync(cluster);
        var gate = _store.Close();
        var publish = PublishAsync(author, "early");
        await UntilHeldAsync(peer, "early");

        gate.SetException(new StoreException(StoreFault.Io, "The disk failed.", isOutcomeUnknown));
        await Assert.ThrowsAsync<GossipException>(() => publish);
        await PublishAfterFailureAsync(author, "next");

        await Cluster.ConvergeAsync(5, author, peer);
        Assert.NotEqual(log, await ReadLastLogAsync(author));
        Assert.Empty(_warnings.With("process uses"));
    }

    [Fact]
    public async Task After_a_crash_the_entry_returns_without_a_fork_or_an_alarm()
    {
        await using var cluster = NewCluster();
        var (author, peer, log) = await StartAsync(cluster);
        _store.Close();
        _ = PublishAsync(author, "early");
        await UntilHeldAsync(peer, "early");

        await cluster.KillAsync(author);
        author = await cluster.StartAsync("author", null, _store, peer);
        await PublishAsync(author, "next");

        await Cluster.ConvergeAsync(5, author, peer);
        Assert.Equal(["1", "2", "3", "early", "next"], await Cluster.ReadAllAsync(peer));
        Assert.Equal(log, await ReadLogAsync(author, "early"));
        Assert.NotEqual(log, await ReadLastLogAsync(author));
        Assert.Empty(_warnings.With("process uses"));
    }

    [Fact]
    public async Task An_entry_that_returns_after_further_starts_raises_no_alarm()
    {
        await using var cluster = NewCluster();
        var (author, peer, _) = await StartAsync(cluster);
        _store.Close();
        _ = PublishAsync(author, "early");
        await UntilHeldAsync(peer, "early");
        await cluster.KillAsync(author);

        for (var i = 0; i < 2; i++)
        {
            author = await cluster.StartAsync("author", null, _store);
            await PublishAsync(author, "offline", PublishOptions.Default);
            await cluster.StopAsync(author);
        }

        author = await cluster.StartAsync("author", null, _store, peer);

        await Cluster.ConvergeAsync(6, author, peer);
        Assert.Empty(_warnings.With("process uses"));
    }

    [Fact]
    public async Task A_clean_shutdown_lets_the_next_start_continue_the_log()
    {
        await using var cluster = NewCluster();
        var (author, _, log) = await StartAsync(cluster);
        Assert.Equal(EarlyPushMark.Of(log.Incarnation), _store.Incarnation);

        await cluster.StopAsync(author);

        Assert.Equal(log.Incarnation, _store.Incarnation);
    }

    private static Task<PublishReceipt> PublishAsync(
        GossipNode node, string text, PublishOptions? options = null) =>
        node.PublishAsync(Cluster.Topic.Value, text, options ?? OnePeer, CancellationToken.None);

    private static Task PublishAfterFailureAsync(GossipNode node, string text) =>
        Cluster.UntilAsync(
            async () =>
            {
                try
                {
                    await PublishAsync(node, text);
                    return true;
                }
                catch (GossipException e) when (e.Code is "topic-failed" or "store-full")
                {
                    return false;
                }
            },
            () => "the topic has not restarted");

    private static Task UntilHeldAsync(GossipNode node, string text) => Cluster.UntilAsync(
        async () => (await Cluster.ReadAllAsync(node)).Contains(text), () => $"{text} is missing");

    private static Task<LogId> ReadLastLogAsync(GossipNode node) => ReadLogAsync(node, "next");

    private static async Task<LogId> ReadLogAsync(GossipNode node, string text)
    {
        var index = (await Cluster.ReadAllAsync(node)).IndexOf(text);
        var entries = await node.ReadAsync(Cluster.Topic, 0, 100, CancellationToken.None);
        return entries[index].Entry.Dot.Log;
    }

    private Cluster NewCluster() => new(new(), onDisk: false) { Logs = _warnings };

    private async Task<(GossipNode Author, GossipNode Peer, LogId Log)> StartAsync(Cluster cluster)
    {
        var peer = await cluster.StartAsync("peer", null);
        var author = await cluster.StartAsync("author", null, _store, peer);
        foreach (var text in new[] { "1", "2", "3" })
        {
            await PublishAsync(author, text);
        }

        return (author, peer, await ReadLogAsync(author, "3"));
    }

    /// <summary>Holds back or fails the next commit of entries, and survives its node.</summary>
    private sealed class GatedStore() : DelegatingStore(new MemoryStore())
    {
        private TaskCompletionSource? _gate;

        public ulong? Incarnation { get; private set; }

        public TaskCompletionSource Close() =>
            _gate = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override async Task CommitAsync(
            TopicCommit commit, long generation, CancellationToken stop)
        {
            if (!commit.Entries.IsEmpty && Interlocked.Exchange(ref _gate, null) is { } gate)
            {
                await gate.Task;
            }

            await base.CommitAsync(commit, generation, stop);
            if (commit.Topic == TopicId.OfPublic(Cluster.Topic))
            {
                Incarnation = commit.OwnIncarnation ?? Incarnation;
            }
        }

#pragma warning disable CA2215 // The next node opens the same store.
        public override ValueTask DisposeAsync() => default;
#pragma warning restore CA2215
    }
}
