using System.Reflection;
using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Host.Configuration;
using Gossip.Host.Node;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Configuration.Keys;

/// <summary>Keys that topic actors live by, seen in what becomes of one.</summary>
internal static class ActorRows
{
    private static readonly string Sample =
        Path.Combine(AppContext.BaseDirectory, "Gossip.Samples.Actors.dll");

    public static readonly KeyRow[] All =
    [
        new("actors", $"[\"news={Sample}:Gossip.Samples.Actors.Taster@picky\"]", "picky runs",
            async s =>
            {
                await using var node = await GossipNode.StartAsync(
                    s.Options, NullLoggerFactory.Instance, TimeProvider.System, default);
                foreach (var source in s.Actors)
                {
                    var create = new TopicActorLoader().Find(source);
                    await node.AttachAsync(source.Topic, source.Name, create, default);
                }

                return node.Actors().Length == 1 ? $"{node.Actors()[0].Name} runs" : "none";
            }),
        new("actor-database", "\"Host=127.0.0.1;Port=1;Database=gossip\"", "away", s =>
            WithActorAsync(
                s, new(), new() { AwaitsFault = s.Options.ActorDatabase is not null },
                actor => actor.Position == 5,
                actor => actor.Position == 5 ? "here" : "away")),
        new("sizes.actor-failures-max", "1", "parked after 1", s => WithActorAsync(
            s, new() { Throws = true }, new(),
            actor => actor.State == TopicActorState.Parked,
            actor => $"parked after {actor.Failures}")),
        new("sizes.actor-snapshot-every", "2", "several snapshots", s =>
        {
            // The first one says where its past begins.
            var life = new Life();
            var isOften = s.Options.Sizes.ActorSnapshotEvery < 5;
            return WithActorAsync(
                s, life, new(), actor => actor.Position == 5 && (!isOften || life.Snapshots > 1),
                _ => life.Snapshots > 1 ? "several snapshots" : "one snapshot");
        }),
        new("sizes.actor-snapshot-bytes-max", "1 KiB", "replayed", async s =>
        {
            var life = new Life();
            var folder = Directory.CreateTempSubdirectory("gossip-keys-").FullName;
            s = s with { Options = s.Options with { DataDirectory = folder } };
            await WithActorAsync(s, life, new(), actor => actor.Position == 5, _ => "");
            await WithActorAsync(s, life, new(), actor => actor.Position == 10, _ => "");
            Directory.Delete(folder, recursive: true);
            return life.Entries > 10 ? "replayed" : "kept";
        }),
        new("times.actor-retry", "77 ms", "waits 77 ms", async s =>
        {
            var time = new Bench.RecordingTime();
            var store = DispatchProxy.Create<IEntryStore, Forgetful>();
            await WithActorAsync(
                Bench.WithoutRounds(s), new() { Answers = true }, new(store, time),
                _ => time.Saw(TimeSpan.FromMilliseconds(77))
                    || time.Saw(new GossipTimeoutOptions().ActorRetry),
                _ => "");
            return time.Saw(TimeSpan.FromMilliseconds(77)) ? "waits 77 ms" : "waits otherwise";
        }),
        new("times.catch-up-timeout", "1 ms", "ready", async s =>
        {
            var time = new SteppedTime();
            await using var node = await GossipNode.StartAsync(
                s.Options with { Bootstrap = [Gossip.Tests.Ports.FindAddress()] },
                NullLoggerFactory.Instance, time, default);
            time.Elapsed = TimeSpan.FromSeconds(1);
            return (await node.CheckAsync()).IsEmpty ? "ready" : "not ready";
        }),
        new("times.key-recovery-timeout", "77 ms", "waits 77 ms", async s =>
        {
            // An identity that exists and an empty store: the node may have lost its disk.
            var time = new Bench.RecordingTime();
            using var signer = P256Signer.Generate();
            await using var node = await GossipNode.StartAsync(
                Bench.WithoutRounds(s).Options, new GossipDependencies { Signer = signer },
                NullLoggerFactory.Instance, time, default);
            await node.PublishAsync(
                Cluster.Topic, [new Payload(new byte[1])], new() { Key = new("k") }, default);
            return time.Saw(TimeSpan.FromMilliseconds(77)) ? "waits 77 ms" : "waits otherwise";
        }),
    ];

    /// <summary>
    /// A node, an actor on its topic, five entries; then what one sees of the actor.
    /// </summary>
    private static async Task<string> WithActorAsync(
        Settings s, Life life, Parts parts,
        Func<TopicActorStatus, bool> isReady, Func<TopicActorStatus, string> observe)
    {
        await using var node = await GossipNode.StartAsync(
            s.Options, new GossipDependencies { Store = parts.Store }, NullLoggerFactory.Instance,
            parts.Time ?? TimeProvider.System, default);
        for (var i = 0; i < 5; i++)
        {
            await Cluster.PublishAsync(node, $"{i}");
        }

        await node.AttachAsync(Cluster.Topic, "actor", () => new Actor(life), default);
        await Cluster.UntilAsync(
            () => Task.FromResult(isReady(node.Actors()[0])
                || (parts.AwaitsFault && node.ConsumerFault() is not null)),
            () => $"{node.Actors()[0]}");
        return observe(node.Actors()[0]);
    }

    private sealed record Parts(IEntryStore? Store = null, TimeProvider? Time = null)
    {
        /// <summary>Whether the wait also ends when the node reports that the actor is stuck.
        /// </summary>
        public bool AwaitsFault { get; init; }
    }

    private sealed class Life
    {
        public bool Throws { get; init; }

        public bool Answers { get; init; }

        public int Entries { get; set; }

        public int Snapshots { get; set; }
    }

    private sealed class Actor : TopicActor
    {
        private readonly Life _life;

        public Actor(Life life)
        {
            _life = life;
            State(
                () =>
                {
                    life.Snapshots++;

                    // The first one, without entries, must always fit.
                    return new byte[life.Entries > 0 ? 2048 : 0];
                },
                _ => { });
        }

        protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop)
        {
            _life.Entries++;
            if (_life.Answers)
            {
                Publish(new Payload(new byte[1]));
            }

            return _life.Throws ? throw new FormatException("on purpose") : Task.CompletedTask;
        }
    }

    /// <summary>A store that cannot say what was published under a key.</summary>
#pragma warning disable CA1852 // A proxy is a subtype, made at run time.
    internal class Forgetful : DispatchProxy
#pragma warning restore CA1852
    {
        private readonly MemoryStore _store = new();

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.Name == nameof(IEntryStore.FindKeyAsync)
                ? Task.FromException<StoredPublish?>(
                    new StoreException(StoreFault.Io, "on purpose"))
                : targetMethod.Invoke(_store, args);
    }

    /// <summary>A clock whose elapsed time changes only when a test sets it.</summary>
    private sealed class SteppedTime : TimeProvider
    {
        public TimeSpan Elapsed { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Elapsed.Ticks;
    }
}
