using System.Collections.Immutable;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Storage;
using Gossip.TestKit;
using Gossip.Tests.Hostile;

namespace Gossip.Tests.Nodes;

/// <summary>Topic actors get the copies of a message once, and their equal outputs count once.
/// </summary>
[Row("G54")]
[Slow]
public sealed class ActorCopyTests
{
    private const string Name = "list";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task Outputs_and_dead_letters_of_two_instances_are_not_repeated()
    {
        await using var cluster = await TestCluster.StartAsync(
            2, null, new() { Topics = ["news", "out", "dead"] });
        await Cluster.CompareAsync(cluster[0].Node, 1);
        var options =
            new TopicActorOptions { OnFailure = FailurePolicy.DeadLetter("dead", TimeSpan.Zero) };
        await cluster.AttachAsync("news", Name, () => new Lister(outputs: 2), options);
        var orders = Enumerable.Range(0, 10).Select(number => $"{number}").ToArray();

        await cluster[0].PublishAsync("news", "poison");
        var receipts = await cluster[0].PublishManyAsync("news", orders);
        await cluster.WaitForActorAsync(Name, receipts[^1]);
        await cluster.WaitForConvergenceAsync();

        Assert.Equal(
            orders.Concat(orders).Order(), (await ReadAsync(cluster[1].Node, "out")).Order());
        Assert.Equal(["poison"], await ReadAsync(cluster[1].Node, "dead"));
    }

    [Fact]
    public async Task A_publish_that_is_retried_on_another_node_is_not_repeated()
    {
        await using var cluster =
            await TestCluster.StartAsync(2, null, new() { Topics = ["news", "out"] });
        await Cluster.CompareAsync(cluster[0].Node, 1);
        await Cluster.CompareAsync(cluster[1].Node, 1);
        await cluster.AttachAsync("news", Name, () => new Lister(outputs: 1));
        cluster.Partition(0);

        foreach (var node in cluster.Nodes)
        {
            await node.PublishAsync("news", "paid", new PublishOptions { MessageId = "17" });
        }

        cluster.Heal();
        await cluster.WaitUntilIdleAsync();
        await cluster.WaitForConvergenceAsync();

        Assert.Equal("paid", await ListAsync(cluster[0].Node, cluster[0].GetActor(Name)));
        Assert.Equal("paid", await ListAsync(cluster[1].Node, cluster[1].GetActor(Name)));
        Assert.Equal(["paid"], await ReadAsync(cluster[0].Node, "out"));
    }

    [Fact]
    public async Task An_instance_that_is_added_days_later_does_not_repeat_old_outputs()
    {
        var clock = new ShiftedClock();
        await using var cluster = new Cluster { Time = _ => clock };
        var secret = Path.Combine(cluster.DirectoryOf(""), "secret");
        var old = await cluster.StartAsync("old", o => o with { MemberSecretFile = secret });
        await old.PublishAsync("news", "early");
        await ListAsync(old, await old.AttachAsync("news", Name, () => new Lister(outputs: 1)));
        await cluster.StopAsync(old);
        clock.Shift = TimeSpan.FromDays(3);
        old = await cluster.StartAsync("old", o => o with { MemberSecretFile = secret });
        await old.PublishAsync("news", "late");
        var added = await cluster.StartAsync("new", o => o with { MemberSecretFile = secret }, old);
        await Cluster.CompareAsync(added, 1);

        await ListAsync(added, await added.AttachAsync("news", Name, () => new Lister(outputs: 1)));

        await added.PublishAsync("out", "end");
        Assert.Equal(
            ["early", "late", "end"],
            await added.SubscribeAsync<string>("out").Take(3).Select(m => m.Value).ToListAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Output_that_fills_an_entry_is_neither_lost_nor_repeated_after_an_upgrade(
        bool wasPublished)
    {
        const int Count = ProtocolLimits.PayloadsPerEntryMax;
        var text = new string('x', (ProtocolLimits.PayloadListBytesMax / Count) - 150);
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var input = await node.PublishAsync("news", text);
        if (wasPublished)
        {
            // Release 0.6.0 writes one entry with this key, and without ids.
            var options = new PublishOptions { Key = new($"actor/{Name}/{input.Id[..^2]}") };
            await node.PublishManyAsync("out", Enumerable.Repeat(text, Count), options);
        }

        await ListAsync(node, await node.AttachAsync("news", Name, () => new Lister(Count)));

        Assert.Equal(Count, (await ReadAsync(node, "out")).Count);
        var entries = await node.ReadAsync(new("out"), 0, 10, default);
        Assert.Equal(wasPublished ? 1 : 2, entries.Length);
    }

    [Fact]
    public async Task A_replay_hides_a_copy_also_after_the_first_one_was_erased()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var first = await PublishCopyAsync(node, "paid");
        await PublishCopyAsync(node, "paid");
        await node.PublishAsync("news", "other");
        Assert.Equal("paid other", await RunAsync(node, () => new Lister()));
        await node.EraseAsync(first.Entry);
        await cluster.StopAsync(node);

        node = await cluster.StartAsync("a", null);

        Assert.Equal("other", await RunAsync(node, () => new Lister(version: 2)));
    }

    [Fact]
    public async Task A_copy_after_the_last_snapshot_stays_hidden_at_a_restart()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        await PublishCopyAsync(node, "paid");
        await node.PublishAsync("news", "poison");
        var second = await PublishCopyAsync(node, "paid");
        await node.AttachAsync("news", Name, () => new Lister());

        // A retry saves a snapshot before the failing message, and after the copy was found.
        await Cluster.UntilAsync(
            () => Task.FromResult(node.Actors()[0].Retries > 0), () => "it has not retried");
        await node.EraseAsync((await node.ReadAsync(Cluster.Topic, 0, 1, default))[0].Entry.Id);
        await cluster.StopAsync(node);
        node = await cluster.StartAsync("a", null);

        Assert.Equal(3, second.Position);
        Assert.Equal("paid poison", await RunAsync(node, () => new Lister(fails: false)));
    }

    [Fact]
    public async Task A_replay_has_both_copies_if_an_earlier_release_has_handled_both()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        await PublishCopyAsync(node, "old");
        var last = await PublishCopyAsync(node, "old");
        await node.AttachAsync("news", Name, () => new EntryReader());
        await node.WaitForActorAsync(Name, PublishReceipt.Of(Cluster.Topic, last));
        await cluster.StopAsync(node);
        node = await cluster.StartAsync("a", null);
        await PublishCopyAsync(node, "new");
        await PublishCopyAsync(node, "new");

        Assert.Equal("old old new", await RunAsync(node, () => new Lister()));
    }

    [Fact]
    public async Task A_hidden_copy_is_handled_when_the_first_one_is_withdrawn()
    {
        await using var cluster = new Cluster();
        var keys = P256Signer.Generate();
        var node = await cluster.StartAsync("a", o => o with { Members = [keys.Self] });
        await using var author = await HostilePeer.MeetAsync(node, keys);
        var (forge, now) = (new Forge(keys), TimeProvider.System.GetUtcNow());
        var first = EntryFormat.EncodePayloads([node.Messages.Write("paid").WithMessageId("paid")]);
        await author.PushAsync(forge.Write(
            1, EntryId.None, first, header => header with { Time = now.ToUnixTimeMilliseconds() }));
        await Cluster.ConvergeAsync(1, node);
        await node.PublishAsync("news", "other");
        await PublishCopyAsync(node, "paid");
        var actor = await node.AttachAsync("news", Name, () => new Lister());
        Assert.Equal("paid other", await ListAsync(node, actor));

        await author.PushAsync(forge.Write(1, EntryId.None, "other branch"));
        await Cluster.UntilAsync(
            async () => await node.Withdrawn.ListAsync() is [_], () => "nothing is withdrawn");

        Assert.Equal("other paid", await ListAsync(node, actor));
    }

    /// <summary>The node does not look for an id that is given as a header.</summary>
    private static async Task<Receipt> PublishCopyAsync(GossipNode node, string text) => (await node
        .PublishAsync(Cluster.Topic, [node.Messages.Write(text).WithMessageId(text)]))[0];

    private static async Task<string> RunAsync(GossipNode node, Func<TopicActor> create) =>
        await ListAsync(node, await node.AttachAsync("news", Name, create));

    /// <summary>Returns the state once the actor has had all messages of its node.</summary>
    private static async Task<string> ListAsync(GossipNode node, IActorRef actor)
    {
        await node.WaitForActorAsync(Name, await node.PublishAsync("news", "")).WaitAsync(Patience);
        return await actor.Ask<string>(0, Patience);
    }

    private static ValueTask<List<string>> ReadAsync(GossipNode node, string topic) => node
        .SubscribeAsync<string>(topic, new() { StopAtEnd = true })
        .Select(message => message.Value).ToListAsync();

    /// <summary>Lists its messages, and publishes each of them a number of times.</summary>
    private sealed class Lister : TopicActor<string>
    {
        private readonly int _outputs;
        private readonly bool _fails;
        private ImmutableList<string> _seen = [];

        public Lister(int outputs = 0, int version = 1, bool fails = true)
        {
            (_outputs, _fails) = (outputs, fails);
            State(() => _seen, seen => _seen = seen, version);
            Receive<int>(_ => Sender.Tell(string.Join(' ', _seen)));
        }

        protected override Task OnMessageAsync(string message, CancellationToken stop)
        {
            if (message.Length > 0)
            {
                Assert.False(message == "poison" && _fails);
                _seen = _seen.Add(message);
                for (var i = 0; i < _outputs; i++)
                {
                    PublishMessage("out", message);
                }
            }

            return Task.CompletedTask;
        }
    }

    /// <summary>Gets all copies and records none, like every actor of release 0.6.0.</summary>
    private sealed class EntryReader : TopicActor
    {
        protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop) =>
            Task.CompletedTask;
    }
}
