using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Accidents;

/// <summary>An author's store is rolled back so that nobody can prevent a fork.</summary>
[Row("G34")]
[Slow]
public sealed class ForkRecoveryTests : IAsyncLifetime
{
    private const string Topic = "news";

    private static readonly string[] All = ["before", "lost 1", "lost 2", "offline", "end"];

    private readonly Cluster _cluster = new()
    {
        Tune = (_, options) => options with
        {
            Times = options.Times with { KeyRecoveryTimeout = TimeSpan.FromMilliseconds(100) },
        },
    };

    private readonly CancellationTokenSource _stop = new(TimeSpan.FromMinutes(2));

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _stop.Dispose();
    }

    [Fact]
    [Quick]
    public async Task The_author_publishes_both_branches_again_and_readers_get_each_message_once()
    {
        var holder = await _cluster.StartAsync("holder", null);
        var handled = new ConcurrentQueue<string>();
        await using var worker = await holder.Groups.JoinAsync<string>(
            Topic, "g",
            (message, _) =>
            {
                handled.Enqueue(message.Value);
                return Task.CompletedTask;
            },
            new() { RunOnOneNode = true, JoinTimeout = TimeSpan.Zero });
        var read = new ConcurrentQueue<Message<string>>();
        var reading = ReadUntilEndAsync(holder, read);

        var author = await ForkAsync(holder, () => read.Count == 3 && handled.Count == 3);
        await Cluster.UntilAsync(
            async () => (await Cluster.ReadAllAsync(holder)).Count == 4
                && (await holder.Withdrawn.ListAsync()).Count == 0
                && (await author.Withdrawn.ListAsync()).Count == 0,
            () => "the messages are not published again");
        await author.PublishAsync(Topic, "end");

        await reading;
        Assert.Equal(All, read.Select(message => message.Value));
        await HubAndSites.UntilAsync(
            () => !All.Except(handled).Any(), "the group has handled all messages");
        Assert.Equal(All.Order(), handled.Order());
        var copies = await author.SubscribeAsync<string>(Topic).Take(5).ToListAsync(_stop.Token);
        Assert.All(read, original => Assert.Contains(copies, copy =>
            (copy.Value, copy.IdempotencyKey, copy.Subject)
            == (original.Value, original.IdempotencyKey, original.Subject)));
        await HubAndSites.UntilAsync(
            () => holder.Status().Problems.IsEmpty && author.Status().Problems.IsEmpty,
            "no node has a problem");
    }

    [Fact]
    public async Task The_fork_of_a_stranger_degrades_no_node()
    {
        var holder = await _cluster.StartAsync(
            "holder", options => options with { MemberSecretFile = _cluster.DirectoryOf("own") });

        await ForkAsync(holder, () => true);

        await Cluster.UntilAsync(
            async () => !(await Cluster.StatusAsync(holder)).Closures.IsEmpty,
            () => "the fork is not found");
        Assert.Empty(await holder.Withdrawn.ListAsync());
        Assert.Empty(holder.Status().Problems);
    }

    private async Task ReadUntilEndAsync(GossipNode node, ConcurrentQueue<Message<string>> read)
    {
        await foreach (var message in
            node.SubscribeAsync<string>(Topic).WithCancellation(_stop.Token))
        {
            read.Enqueue(message);
            if (message.Value == "end")
            {
                return;
            }
        }
    }

    /// <summary>A node that has no peers continues its log without asking any.</summary>
    private async Task<GossipNode> ForkAsync(GossipNode holder, Func<bool> hasHandledLost)
    {
        var store = new RecordingStore();
        var author = await _cluster.StartAsync("author", null, store, holder);
        await author.PublishAsync(Topic, "before");
        var snapshot = await store.CopyAsync();
        await author.PublishAsync(Topic, "lost 1", new() { Subject = "sale" });
        await author.PublishAsync(Topic, "lost 2", new() { MessageId = "order-2" });
        await Cluster.ConvergeAsync(3, author, holder);
        await HubAndSites.UntilAsync(hasHandledLost, "the readers have the lost messages");
        await _cluster.StopAsync(author);

        author = await _cluster.StartAsync(
            "author", options => options with { Listen = null, Members = [holder.Did] }, snapshot);
        await author.PublishAsync(Topic, "offline");
        author.Discover(holder.Address!);
        return author;
    }

    private sealed class RecordingStore() : DelegatingStore(new MemoryStore())
    {
        private readonly ConcurrentQueue<TopicCommit> _commits = new();

        public override Task CommitAsync(
            TopicCommit commit, long generation, CancellationToken stop)
        {
            _commits.Enqueue(commit);
            return base.CommitAsync(commit, generation, stop);
        }

        public async Task<MemoryStore> CopyAsync()
        {
            var copy = new MemoryStore();
            foreach (var topic in await TopicsAsync(default))
            {
                await copy.JoinAsync(topic, null, default);
            }

            foreach (var commit in _commits)
            {
                await copy.CommitAsync(commit, 0, default);
            }

            return copy;
        }
    }
}
