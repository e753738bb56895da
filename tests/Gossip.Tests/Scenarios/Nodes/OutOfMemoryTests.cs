using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Tests.Groups;

namespace Gossip.Tests.Nodes;

/// <summary>A reader that runs out of memory does not blame its message.</summary>
[Row("G55")]
[SuppressMessage("Usage", "CA2201", Justification = "The tests stand in for the runtime.")]
public sealed class OutOfMemoryTests : IAsyncLifetime
{
    private static int _eventFailures;

    private readonly Cluster _cluster = new(onDisk: false);
    private readonly ShortStore _store = new();
    private GossipNode _node = null!;
    private int _failures;

    public async Task InitializeAsync()
    {
        _cluster.Messages.Add<Item>(
            "item", "text/item", item => Encoding.UTF8.GetBytes(item.Name), Read);
        _node = await _cluster.StartAsync("a", null, _store);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_subscription_that_skips_unreadable_messages_waits(bool isInStore)
    {
        await PublishAsync();
        (_failures, _store.Failures) = isInStore ? (0, 1) : (1, 0);

        var items = await _node
            .SubscribeAsync<Item>("news", new() { OnUnreadable = UnreadableAction.Skip })
            .Select(message => message.Value.Name).TakeWhile(name => name != "c").ToListAsync();

        Assert.Equal(["a", "b"], items);
        Assert.True(_failures <= 0 && _store.Failures <= 0);
    }

    [Fact]
    public async Task A_topic_actor_retries_the_message_although_its_policy_would_skip_it()
    {
        await PublishAsync();
        _failures = 4;
        var seen = new ConcurrentQueue<string>();
        var options = new TopicActorOptions { OnFailure = FailurePolicy.Skip(TimeSpan.Zero) };

        await _node.AttachAsync("news", "list", () => new Lister(seen), options);

        await Cluster.UntilAsync(
            () => Task.FromResult(seen.Contains("c")), () => string.Join(' ', seen));
        Assert.Equal(["a", "b", "c"], seen.Distinct());
        Assert.Empty(_node.Actors()[0].SkippedMessages);
    }

    [Fact]
    public async Task A_topic_actor_that_never_has_the_memory_parks_for_an_operator()
    {
        await PublishAsync();
        _failures = int.MaxValue;
        var options = new TopicActorOptions { OnFailure = FailurePolicy.Skip(TimeSpan.Zero) };

        await _node.AttachAsync("news", "list", () => new Lister([]), options);

        await Cluster.UntilAsync(
            () => Task.FromResult(_node.Actors()[0].ParkedAt is not null),
            () => "it is not parked");
        Assert.Empty(_node.Actors()[0].SkippedMessages);
    }

    [Fact]
    public async Task A_list_of_latest_values_fails_instead_of_leaving_one_out()
    {
        var values = await _node.OpenLatestAsync<Item>("prices");
        await values.WriteAsync([Put("1", "a"), Put("2", "b")]);
        _failures = 1;

        await Assert.ThrowsAsync<OutOfMemoryException>(() => values.ListAsync());

        Assert.Equal(2, (await values.ListAsync()).Count);

        static LatestWrite Put(string key, string name) => LatestWrite.Put(key, new Item(name));
    }

    [Fact]
    public async Task An_entity_does_not_ignore_the_event()
    {
        var other = await _cluster.StartAsync("b", null, _node);
        var writer = await other.AttachEntitiesAsync(Cluster.Topic, new Till());
        await writer.AskAsync<object>(new EntityCommand("till", new Paid(5)));
        await Cluster.ConvergeAsync(1, _node, other);
        await _cluster.StopAsync(other);
        _eventFailures = 1;
        var reader = await _node.AttachEntitiesAsync(Cluster.Topic, new Till());

        await Assert.ThrowsAsync<OutOfMemoryException>(() => reader.InspectAsync("till"));

        // A question that reaches the actor while it ends gets no answer.
        List<Task<EntityReport>> reports = [];
        await GroupRig.UntilAsync(
            () =>
            {
                reports.Add(reader.InspectAsync("till"));
                return reports.Exists(report => report.IsCompletedSuccessfully);
            },
            () => "The entities do not answer again.");
        var found = await reports.Find(report => report.IsCompletedSuccessfully)!;
        Assert.Equal(("""{"Amount":5}""", null), (found.State, found.Failure));
    }

    [Fact]
    public async Task The_pages_of_many_readers_share_their_memory()
    {
        const int Readers = 20;
        _node.ReaderWatch.PagesBytesMax = 1_000_000;
        await PublishAsync();
        var readers = Enumerable.Range(0, Readers - 1)
            .Select(_ => _node.SubscribeAsync<Item>("news").GetAsyncEnumerator()).ToList();
        foreach (var reader in readers)
        {
            Assert.True(await reader.MoveNextAsync());
        }

        await _node.AttachAsync("news", "list", () => new Lister(new()));
        await _node.WaitForActorAsync("list", (await PublishAsync())[^1]);
        Assert.Equal(1_000_000 / Readers, _store.LastPageBytes);
        await _node.SubscribeAsync<Item>("news").FirstAsync();
        Assert.InRange(_store.LastPageBytes, 1, 1_000_000 / Readers);
        foreach (var reader in readers)
        {
            await reader.DisposeAsync();
        }
    }

    private Task<IReadOnlyList<PublishReceipt>> PublishAsync() =>
        _node.PublishManyAsync("news", [new Item("a"), new Item("b"), new Item("c")]);

    private Item Read(ReadOnlyMemory<byte> bytes)
    {
        var name = Encoding.UTF8.GetString(bytes.Span);
        return name == "b" && Interlocked.Decrement(ref _failures) >= 0
            ? throw new OutOfMemoryException()
            : new(name);
    }

    private sealed record Item(string Name);

    private sealed class Lister(ConcurrentQueue<string> seen) : TopicActor<Item>
    {
        protected override Task OnMessageAsync(Item message, CancellationToken stop)
        {
            seen.Enqueue(message.Name);
            return Task.CompletedTask;
        }
    }

    [EventName("paid")]
    private sealed record Paid(int Amount);

    private sealed record Sum(int Amount);

    private sealed class Till : ReplicatedEntity<Paid, Paid, Sum>
    {
        protected internal override Sum Empty { get; } = new(0);

        protected internal override Decision Decide(Sum state, Paid command) => Store(command);

        protected internal override Sum Apply(Sum state, Paid change, EventContext context) =>
            Interlocked.Decrement(ref _eventFailures) >= 0
                ? throw new OutOfMemoryException()
                : new(state.Amount + change.Amount);
    }

    private sealed class ShortStore() : DelegatingStore(new MemoryStore())
    {
        public int Failures { get; set; }

        public int LastPageBytes { get; private set; }

        public override Task<ImmutableArray<DeliveredEntry>> ReadDeliveredAsync(
            TopicId topic, long after, int entriesMax, int bytesMax, CancellationToken stop)
        {
            LastPageBytes = entriesMax > 1 ? bytesMax : LastPageBytes;
            return entriesMax > 1 && Failures-- > 0
                ? throw new OutOfMemoryException()
                : base.ReadDeliveredAsync(topic, after, entriesMax, bytesMax, stop);
        }
    }
}
