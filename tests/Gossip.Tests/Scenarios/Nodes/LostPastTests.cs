using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Snapshot;
using Gossip.Actors;
using Gossip.Actors.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Nodes;

/// <summary>
/// A snapshot that cannot be used, and a log that does not reach back: nothing begins from half its
/// past.
/// </summary>
[Trait("Row", "G1")]
[Slow]
public sealed class LostPastTests
{
    private static readonly CancellationToken Go = CancellationToken.None;
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(20);

    [Fact]
    [Row("D12")]
    public async Task It_is_parked_with_its_snapshot_until_that_can_be_read_or_a_person_decides()
    {
        var store = DispatchProxy.Create<IEntryStore, Forgetting>();
        await using var node = await StartAsync(new() { Store = store });
        var isReadable = true;
        var given = 0;
        var counter = await node.AttachAsync(
            Cluster.Topic, "counter", () => new Counter(() => isReadable, () => given++), Go);
        await Cluster.PublishAsync(node, "one");
        await Cluster.PublishAsync(node, "two");
        await Cluster.UntilAsync(
            async () => await counter.Ask<int>("?", Soon) == 2, () => $"{given} given");

        // Its log reaches back: replayed. Then entries are forgotten, which the snapshot knows.
        isReadable = false;
        counter.Tell(new FormatException("begin anew"), ActorRefs.NoSender);
        await Cluster.UntilAsync(() => Task.FromResult(given == 4), () => $"{given} given");
        Assert.Equal(2, await counter.Ask<int>("?", Soon));
        ((Forgetting)(object)store).Count = 1;
        counter.Tell(new FormatException("begin anew"), ActorRefs.NoSender);
        await ParkedAsync();
        Assert.Contains("retention has deleted entries", node.Actors()[0].LastError);
        Assert.Equal(4, given);

        // A version that can read it goes on from there.
        isReadable = true;
        await node.ResumeActorAsync(Cluster.Topic, "counter", skip: false, Go);
        Assert.Equal(2, await counter.Ask<int>("?", Soon));
        Assert.Equal(4, given);

        // Otherwise a person lets it begin with what is left, and that is its past from now on.
        isReadable = false;
        counter.Tell(new FormatException("begin anew"), ActorRefs.NoSender);
        await ParkedAsync();
        await node.ResumeActorAsync(Cluster.Topic, "counter", skip: true, Go);
        Assert.Equal(2, await counter.Ask<int>("?", Soon));
        counter.Tell(new FormatException("begin anew"), ActorRefs.NoSender);
        await Cluster.UntilAsync(() => Task.FromResult(given == 8), () => $"{given} given");

        Task ParkedAsync() => LostPastTests.ParkedAsync(node);
    }

    [Fact]
    [Row("D12")]
    public async Task What_is_forgotten_before_it_was_given_parks_it()
    {
        var store = DispatchProxy.Create<IEntryStore, Forgetting>();
        var forgetting = (Forgetting)(object)store;
        await using var node = await StartAsync(new() { Store = store });

        // Who cancels when the name is taken is too late.
        using var cancelled = new CancellationTokenSource();
        forgetting.OnHistory = cancelled.Cancel;
        var given = 0;
        await node.AttachAsync(
            Cluster.Topic, "late", () => new Counter(() => true, () => given++), cancelled.Token);
        await Cluster.PublishAsync(node, "one");
        await Cluster.UntilAsync(() => Task.FromResult(given == 1), () => $"{given} given");
        (forgetting.Count, forgetting.To) = (2, 2);
        await Cluster.PublishAsync(node, "two");
        await Cluster.PublishAsync(node, "three");
        await ParkedAsync(node);
        Assert.Contains("Retention deleted entries", node.Actors()[0].LastError);
        Assert.Equal(1, given);
    }

    [Fact]
    [Row("D12")]
    public async Task No_entry_is_given_before_it_is_durable_where_the_past_began()
    {
        await using var node = await StartAsync(new()
        {
            Akka = "akka.persistence.snapshot-store.gossip.class = "
                + $"\"{typeof(Refusing).AssemblyQualifiedName}\"",
        });
        await Cluster.PublishAsync(node, "one");
        var counter = await node.AttachAsync(
            Cluster.Topic,
            "counter",
            () => new Counter(() => true, () => Refusing.Log.Enqueue("given")),
            Go);
        Assert.Equal(1, await counter.Ask<int>("?", Soon));
        Assert.Equal(["refused", "saved", "given"], Refusing.Log.Take(3));
        counter.Tell(PoisonPill.Instance, ActorRefs.NoSender);
        await Cluster.UntilAsync(
            () => Task.FromResult(node.Actors().IsEmpty), () => $"{node.Actors()[0]}");

        await node.AttachAsync(Cluster.Topic, "large", () => new Large(), Go);
        await ParkedAsync(node);
        Assert.Contains("actor-snapshot-bytes-max", node.Actors()[0].LastError);
    }

    private static Task<GossipNode> StartAsync(GossipDependencies parts) => GossipNode.StartAsync(
        new()
        {
            AllowInMemory = true,
            Listen = null,
            Cluster = false,
            Topics = [Cluster.Topic],
            Sizes = new() { ActorSnapshotEvery = 1, ActorSnapshotBytesMax = 1024 },
        },
        parts, NullLoggerFactory.Instance, TimeProvider.System, Go);

    private static Task ParkedAsync(GossipNode node) => Cluster.UntilAsync(
        () => Task.FromResult(node.Actors()[0].State == TopicActorState.Parked),
        () => $"{node.Actors()[0]}");

    private sealed class Large : TopicActor
    {
        public Large() => State(() => new byte[2048], _ => { });

        protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop) =>
            Task.CompletedTask;
    }

    /// <summary>Refuses the first snapshot.</summary>
    private sealed class Refusing : MemorySnapshotStore
    {
        public static readonly ConcurrentQueue<string> Log = [];

        protected override Task SaveAsync(
            SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
        {
            var isFirst = Log.IsEmpty;
            Log.Enqueue(isFirst ? "refused" : "saved");
            return isFirst
                ? Task.FromException(new IOException("on purpose"))
                : base.SaveAsync(metadata, snapshot, cancellationToken);
        }
    }

    private sealed class Counter : TopicActor
    {
        private readonly Action _onEntry;
        private int _count;

        public Counter(Func<bool> isReadable, Action onEntry)
        {
            _onEntry = onEntry;
            State(
                () => _count,
                count => _count = isReadable() ? count : throw new FormatException("old"));
            Receive<string>(_ => Sender.Tell(_count));
            Receive<Exception>(thrown => throw thrown);
        }

        protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop)
        {
            _count++;
            _onEntry();
            return Task.CompletedTask;
        }
    }

    /// <summary>A store that says that entries are forgotten.</summary>
#pragma warning disable CA1852 // A proxy is a subtype, made at run time.
    internal class Forgetting : DispatchProxy
#pragma warning restore CA1852
    {
        private readonly MemoryStore _store = new();

        public long Count { get; set; }

        public long To { get; set; }

        public Action? OnHistory { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            var answer = targetMethod!.Invoke(_store, args);
            return answer switch
            {
                Task<DeliveryHistory> history => ForgetAsync(history),
                Task<ImmutableArray<DeliveredEntry>> entries => ForgetAsync(entries),
                _ => answer,
            };
        }

        private async Task<DeliveryHistory> ForgetAsync(Task<DeliveryHistory> history)
        {
            OnHistory?.Invoke();
            return (await history) with { Forgotten = Count, ForgottenTo = To };
        }

        private async Task<ImmutableArray<DeliveredEntry>> ForgetAsync(
            Task<ImmutableArray<DeliveredEntry>> entries) =>
            [.. (await entries).Where(e => e.Position > To)];
    }
}
