using System.Collections.Concurrent;
using Gossip.Actors;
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
    private string _tokenOfLost = "";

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
    public async Task A_reader_that_is_opened_after_the_withdrawal_gets_only_copies_that_it_lacks()
    {
        var holder = await _cluster.StartAsync("holder", null);
        var done = TakeAsync(holder, "done", 3);
        var earlier = Task.WhenAll(
            done, TakeAsync(holder, "behind", 2), TakeAsync(holder, "reset", 3));
        var author = await ForkAsync(holder, () => earlier.IsCompleted);
        await earlier;
        await Cluster.UntilAsync(
            async () => (await Cluster.ReadAllAsync(holder)).Count == 4,
            () => "the messages are not published again");
        await (await holder.SubscribeAsync(Cluster.Topic, "reset")).ResetAsync(0);
        await author.PublishAsync(Topic, "end");

        var resumed = await holder
            .SubscribeAsync<string>(Topic, new() { Start = StartAt.After((await done)[^1].Cursor) })
            .Take(2).ToListAsync(_stop.Token);
        Assert.Equal(["offline", "end"], resumed.Select(message => message.Value));
        Assert.Equal([true, false], resumed.Select(message => message.IsLate));
        Assert.Equal(["end", "offline"], await ReadOneByOneAsync(holder, "done"));
        Assert.Equal(["end", "lost 2", "offline"], await ReadOneByOneAsync(holder, "behind"));
        Assert.Equal(All.Order(), await ReadOneByOneAsync(holder, "reset"));
    }

    [Fact]
    public async Task A_node_does_not_wait_for_the_order_token_of_a_withdrawn_message()
    {
        var holder = await _cluster.StartAsync("holder", null);
        await ForkAsync(holder, () => true);
        await Cluster.UntilAsync(
            async () => !(await Cluster.StatusAsync(holder)).Closures.IsEmpty,
            () => "the fork is not found");
        var next = await _cluster.StartAsync("next", null, holder);

        await next.WaitForOrderTokenAsync(Topic, _tokenOfLost, _stop.Token);

        var stored = next.SubscribeAsync<string>(Topic, new() { StopAtEnd = true });
        Assert.Contains(await stored.ToListAsync(), message => message.Value == "before");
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

    private async Task<List<Message<string>>> TakeAsync(GossipNode node, string name, int count)
    {
        var taken = await node.SubscribeAsync<string>(Topic, new() { Name = name })
            .Take(count).ToListAsync(_stop.Token);
        await taken[^1].AcknowledgeAsync();
        return taken;
    }

    /// <summary>Opens a subscription anew for each message, and returns them sorted.</summary>
    private async Task<IEnumerable<string>> ReadOneByOneAsync(GossipNode node, string name)
    {
        var texts = new List<string>();
        while (!texts.Contains("end"))
        {
            texts.Add((await TakeAsync(node, name, 1))[0].Value);
        }

        return texts.Order();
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
        var lost = await author.PublishAsync(Topic, "lost 2", new() { MessageId = "order-2" });
        _tokenOfLost = await author.CreateOrderTokenAsync([lost]);
        await Cluster.ConvergeAsync(3, author, holder);
        await HubAndSites.UntilAsync(hasHandledLost, "the readers have the lost messages");
        await _cluster.StopAsync(author);

        author = await _cluster.StartAsync(
            "author", options => options with { Listen = null, Members = [holder.Did] }, snapshot);
        await author.PublishAsync(Topic, "offline");
        author.Discover(holder.Address!);
        return author;
    }
}
