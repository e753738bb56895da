using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities;
using Gossip.Samples;
using Payload = Gossip.Actors.Protocol.Payload;

namespace Gossip.Tests.Nodes;

/// <summary>Replicated entities on whole nodes.</summary>
[Row("G16")]
[Slow]
public sealed class EntityTests
{
    /// <summary>Both sides of a partition take commands; after it they are equal.</summary>
    [Fact]
    [Quick]
    public async Task A_cart_takes_commands_on_both_sides_of_a_partition()
    {
        await using var nodes = new Cluster();
        var ann = await nodes.StartAsync("ann", null);
        var carts = await AttachAsync(ann);
        Assert.Equal("2 tea", await AskAsync(carts, new Add("tea", 2)));

        // Ben has what Ann wrote, then both are alone.
        var ben = await nodes.StartAsync("ben", null, ann);
        var others = await AttachAsync(ben);
        await UntilAsync(others, "2 tea");
        await nodes.StopAsync(ben);
        ben = await nodes.StartAsync("ben", null);
        others = await AttachAsync(ben);
        Assert.Equal("", await AskAsync(others, new Clear()));
        Assert.Equal("2 tea, 1 milk", string.Join(", ", (await AskAsync(carts, new Add("milk", 1)))
            .Split(", ").Reverse()));

        await nodes.StopAsync(ben);
        ben = await nodes.StartAsync("ben", null, ann);
        others = await AttachAsync(ben);
        await UntilAsync(others, "1 milk");
        await UntilAsync(carts, "1 milk");
        var (one, other) = (
            await carts.InspectAsync("17", default), await others.InspectAsync("17", default));
        Assert.Equal((one.EventsDigest, one.StateDigest), (other.EventsDigest, other.StateDigest));
        Assert.Equal([false, true], [one.Newest[0].Concurrent, one.Newest[2].Concurrent]);
    }

    [Fact]
    public async Task A_command_is_refused_repeated_or_stored_once()
    {
        await using var nodes = new Cluster();
        var node = await nodes.StartAsync("ann", null);
        var carts = await AttachAsync(node);
        await RefusedAsync("command-refused", carts, new("17", new Add("tea", 0)));
        await RefusedAsync("command-type", carts, new("17", "tea"));
        await RefusedAsync("entity-id", carts, new("", new Show()));

        var command = new EntityCommand("17", new Add("tea", 1)) { CommandId = "order-1" };
        var first = await carts.AskAsync<CartState>(command, default);
        Assert.Same(first, await carts.AskAsync<CartState>(command, default));
        Assert.True(carts.TryRead<CartState>("17", out var read));
        Assert.Same(first, read);
        var other = command with { Command = new Add("tea", 50) };
        await RefusedAsync("command-conflict", carts, other);

        // The index of the entities is made anew from the topic.
        await nodes.StopAsync(node);
        Assert.Single(Directory.GetFiles(nodes.DirectoryOf("ann"), "entities-*.db")
            .Select(file =>
            {
                File.Delete(file);
                return file;
            }));
        node = await nodes.StartAsync("ann", null);
        carts = await AttachAsync(node);
        Assert.False(carts.TryRead<CartState>("17", out _));
        await RefusedAsync("command-conflict", carts, other);
        var retried = await carts
            .AskAsync<EntityReply>(command with { WithPosition = true }, default);
        Assert.Equal(("1 tea", 1), ($"{retried.Value}", retried.Position!.Value.Seq));
        Assert.Equal("1 tea", await AskAsync(carts, new Show()));

        // What is erased leaves the state, too.
        var entry = Assert.Single(await node.ReadAsync(Cluster.Topic, 0, 10, default)).Entry;
        await AskAsync(carts, new Add("milk", 1));
        await node.EraseAsync(entry.Id, default);
        await UntilAsync(carts, "1 milk");
    }

    [Fact]
    public async Task A_retry_waits_for_peers_and_gets_the_reply_that_the_class_computes()
    {
        await using var nodes = new Cluster(new());
        var ann = await nodes.StartAsync("ann", null);
        var tickets = await ann.AttachEntitiesAsync(Cluster.Topic, new Tickets(), default);
        var commands = Enumerable.Range(0, 3)
            .Select(n => new EntityCommand("17", n == 2 ? "random" : "next") { CommandId = $"{n}" })
            .ToArray();
        foreach (var command in commands)
        {
            await tickets.AskAsync<string>(command, default);
        }

        await nodes.StopAsync(ann);
        ann = await nodes.StartAsync("ann", null);
        tickets = await ann.AttachEntitiesAsync(Cluster.Topic, new Tickets(), default);
        var waiting = tickets.AskAsync<string>(commands[1] with { Acks = Acks.Peers(1) }, default);
        Assert.Equal("0 to 1", await tickets.AskAsync<string>(commands[0], default));
        Assert.False(waiting.IsCompleted);

        await nodes.StartAsync("ben", null, ann);
        Assert.Equal("1 to 2", await waiting);

        // A second decision with other events would give a reply that was never true.
        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => tickets.AskAsync<string>(commands[2], default));
        Assert.Equal("command-known", refusal.Code);
        Assert.Equal(3, await ann.CountAsync(Cluster.Topic, 0, default));
    }

    [Fact]
    public async Task An_id_that_was_stored_without_a_hash_is_known_whatever_the_command()
    {
        await using var nodes = new Cluster(onDisk: false);
        var node = await nodes.StartAsync("ann", null);
        var stored = new Payload(
            """[["added",{"Number":1}]]"""u8.ToArray(),
            [new("entity", $"{KeyCounter.Name}/c"), new("command-id", "x")]);
        await node.PublishAsync(Cluster.Topic, [stored], default);
        var counters = await node.AttachEntitiesAsync(Cluster.Topic, new KeyCounter(), default);
        foreach (var number in new[] { 1L, 50L })
        {
            var refusal = await Assert.ThrowsAsync<GossipException>(
                () => counters.AskAsync<Counter>(new("c", number) { CommandId = "x" }, default));
            Assert.Equal("command-known", refusal.Code);
        }
    }

    [Fact]
    public async Task A_topic_that_loses_entries_takes_no_entities()
    {
        await using var nodes = new Cluster(onDisk: false);
        var node = await nodes.StartAsync(
            "ann", o => o with { Retention = new() { Keep = TimeSpan.FromDays(1) } });
        var refused = await Assert.ThrowsAsync<GossipException>(() => AttachAsync(node));
        Assert.Equal("entity-topic", refused.Code);
    }

    [Fact]
    public async Task Who_asks_or_watches_entities_that_have_ended_does_not_wait_for_ever()
    {
        await using var nodes = new Cluster(onDisk: false);
        var node = await nodes.StartAsync("ann", o => o with
        {
            Times = o.Times with { AcksTimeout = TimeSpan.FromMilliseconds(100) },
        });
        var carts = await AttachAsync(node);
        var actor = ((ReplicatedEntities<Cart>)carts).Actor;
        var ended = actor.WatchAsync();
        actor.Tell(PoisonPill.Instance, ActorRefs.NoSender);
        Assert.True(await ended);
        await RefusedAsync("entity-restarted", carts, new("17", new Show()));
        var refused = await Assert.ThrowsAsync<GossipException>(() => UntilAsync(carts, "1 tea"));
        Assert.Equal("entity-restarted", refused.Code);
    }

    /// <summary>As after a restore of PostgreSQL, which leaves the data directory alone.</summary>
    [Fact]
    public async Task An_index_that_is_ahead_of_a_restored_store_is_made_anew()
    {
        await using var nodes = new Cluster();
        await AddAsync("tea");
        var saved = Directory.GetFiles(nodes.DirectoryOf("ann"))
            .Where(file => !file.Contains("entities-", StringComparison.Ordinal))
            .ToDictionary(file => file, File.ReadAllBytes);
        await AddAsync("lost");
        saved.ToList().ForEach(file => File.WriteAllBytes(file.Key, file.Value));

        Assert.Equal("1 milk, 1 tea", await AddAsync("milk"));

        async Task<string> AddAsync(string product)
        {
            var node = await nodes.StartAsync("ann", options => options with
            {
                Times = options.Times with { AcksTimeout = TimeSpan.FromMinutes(1) },
            });
            var cart = await AskAsync(await AttachAsync(node), new Add(product, 1));
            await nodes.StopAsync(node);
            return cart;
        }
    }

    [Fact]
    public async Task Nothing_counts_after_a_deletion()
    {
        await using var nodes = new Cluster();
        var node = await nodes.StartAsync("ann", null);
        var sums = await node.AttachEntitiesAsync(Cluster.Topic, new DeletedByClearing(), default);

        CartEvent[] events = [new Added("tea", 1), new Cleared(), new Added("tea", 5)];
        Assert.Equal(-1, (await sums.AskAsync<Counter>("17", events, default)).Sum);
        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => sums.AskAsync<Counter>("17", events, default));
        Assert.Equal("entity-deleted", refusal.Code);
    }

    private static Task<IReplicatedEntities<Cart>> AttachAsync(GossipNode node) =>
        node.AttachEntitiesAsync(Cluster.Topic, new Cart(), default);

    private static async Task<string> AskAsync(
        IReplicatedEntities<Cart> carts, CartCommand command) =>
        $"{await carts.AskAsync<CartState>("17", command, default)}";

    private static async Task UntilAsync(IReplicatedEntities<Cart> carts, string expected)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await foreach (var state in carts.WatchAsync<CartState>("17", deadline.Token))
        {
            if ($"{state}" == expected)
            {
                return;
            }
        }
    }

    private static async Task RefusedAsync(
        string code, IReplicatedEntities<Cart> carts, EntityCommand command) => Assert.Equal(
        code,
        (await Assert.ThrowsAsync<GossipException>(
            () => carts.AskAsync<CartState>(command, default))).Code);

    private sealed class Tickets : ReplicatedEntity<string, CartEvent, Counter>
    {
        private static int _drawn;

        protected internal override Counter Empty => default;

        private static string Draw() => $"ticket {Interlocked.Increment(ref _drawn)}";

        protected internal override Decision Decide(Counter state, string command) =>
            Store(new Added(command == "random" ? Draw() : command, 1))
                .ThenReply(after => $"{state.Sum} to {after.Sum}");

        protected internal override Counter Apply(
            Counter state, CartEvent change, EventContext context) => state.Add(1);
    }

    private sealed class DeletedByClearing : ReplicatedEntity<CartEvent[], CartEvent, Counter>
    {
        protected internal override Counter Empty => default;

        protected internal override bool IsDeleted(Counter state) => state.Sum < 0;

        protected internal override Decision Decide(Counter state, CartEvent[] command) =>
            Store([.. command]);

        protected internal override Counter Apply(
            Counter state, CartEvent change, EventContext context) =>
            change is Added added ? state.Add(added.Count) : new(-1);
    }
}
