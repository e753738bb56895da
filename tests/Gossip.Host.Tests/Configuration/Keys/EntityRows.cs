using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using Counter = Gossip.Actors.Entities.Counter;
using Settings = Gossip.Host.Configuration.Settings;

namespace Gossip.Host.Tests.Configuration.Keys;

/// <summary>Keys that replicated entities live by.</summary>
internal static class EntityRows
{
    public static readonly KeyRow[] All =
    [
        new("sizes.entities-live-max", "1", "one left", s => WithKeysAsync(s, async keys =>
        {
            await GetAsync(keys, "a");
            await GetAsync(keys, "b");
            return IsLive(keys, "a") ? "both stay" : "one left";
        })),
        new("times.entity-idle", "5 ms", "left", s => WithKeysAsync(s, async keys =>
        {
            await GetAsync(keys, "a");
            var isShort = s.Options.Times.EntityIdle < TimeSpan.FromSeconds(1);
            await Cluster.UntilAsync(
                () => Task.FromResult(!isShort || !IsLive(keys, "a")), () => "a is live");
            return IsLive(keys, "a") ? "stays" : "left";
        })),
        new("sizes.entity-commands-max", "1", "entity-busy", s => WithKeysAsync(s, async keys =>
        {
            var puts = Enumerable.Range(0, 100).Select(i => keys
                .AskAsync<MultiValueRegister<string>>(
                    "a", new KeyValueCommand.Put($"{i}"), default)).ToArray();
            await Task.WhenAll(puts).ContinueWith(
                _ => { }, default, TaskContinuationOptions.None, TaskScheduler.Default);
            return puts.Select(put => put.Exception?.InnerException).OfType<GossipException>()
                .FirstOrDefault()?.Code ?? "all stored";
        })),
        new("retention.entity-settle", "100 ms", "a checkpoint", SettleAsync),
        new("entities.forget-deleted", "1 ms", "forgotten", ForgetAsync),
        new("entities.wait-for-peers", "on", "entity-behind", WaitAsync),
        new("entities.count-commands-once", "off", "counted to 2", CountAsync),
        new("entities.verify", "on", "found", async s =>
        {
            await using var node = await StartAsync(s.Options);
            var marks = await node.AttachEntitiesAsync(Cluster.Topic, new Marks(step: 1), default);
            await marks.AskAsync<int>("a", new Mark(), default);
            return node.EntityFaults.Last is null ? "not noticed" : "found";
        }),
    ];

    private static Task<GossipNode> StartAsync(GossipOptions options, TimeSpan? wait = null)
    {
        var times = options.Times with { AcksTimeout = wait ?? TimeSpan.FromMinutes(2) };
        return GossipNode.StartAsync(
            options with { Times = times }, NullLoggerFactory.Instance, TimeProvider.System,
            default);
    }

    private static async Task<string> WaitAsync(Settings s)
    {
        await using var node = await StartAsync(s.Options, TimeSpan.FromMilliseconds(1));
        var keys = await node.AttachEntitiesAsync(Cluster.Topic, new KeyValue(), default);
        var actor = ((ReplicatedEntities<KeyValue>)keys).Actor;
        var fault = await Record.ExceptionAsync(() => actor.Ask<MultiValueRegister<string>>(
            new EntityCommand("a", new KeyValueCommand.Get()), TimeSpan.FromMinutes(2)));
        return (fault as GossipException)?.Code ?? "answered";
    }

    /// <summary>Two nodes take one command before they are connected.</summary>
    private static async Task<string> CountAsync(Settings s)
    {
        var network = new MemoryNetwork();
        await using var nodes = new Cluster(network, onDisk: false)
        {
            Tune = (_, options) => options with { Entities = s.Options.Entities },
        };
        network.Cut("ann", "ben");
        var ann = await nodes.StartAsync("ann", null);
        var (_, written) = await AddAsync(ann);
        var (counters, _) = await AddAsync(await nodes.StartAsync("ben", null, ann));
        network.Heal("ann", "ben");
        var read = await counters.AskAsync<Counter>(new("c", 0L) { After = written }, default);
        return $"counted to {read.Sum}";

        static async Task<(IReplicatedEntities<KeyCounter>, EventId?)> AddAsync(GossipNode node)
        {
            var counters = await node.AttachEntitiesAsync(Cluster.Topic, new KeyCounter(), default);
            var add = new EntityCommand("c", 1L) { CommandId = "x", WithPosition = true };
            return (counters, (await counters.AskAsync<EntityReply>(add, default)).Position);
        }
    }

    private static async Task<string> ForgetAsync(Settings s)
    {
        var moment = TimeSpan.FromMilliseconds(100);
        await using var node = await StartAsync(s.Options with
        {
            DataDirectory = null,
            Retention = new() { Grace = moment, SweepInterval = moment, EntitySettle = moment },
        });
        var (_, topic) = await node.Policies.CreateAsync("marks", new() { KeepBytes = 1 }, default);
        var marks = await node.AttachEntitiesAsync(topic, new Marks(step: 0), default);
        await marks.AskAsync<int>("a", new Mark(), default);
        await FillAsync(node, topic);
        await Cluster.UntilAsync(
            () => node.EntityTopicOf(topic).HasForgottenAsync(default), () => "not trimmed");
        return (await marks.InspectAsync("a", default)).Changes == 0 ? "forgotten" : "kept";
    }

    private static async Task FillAsync(GossipNode node, TopicName topic)
    {
        for (var i = 0; i < Header.FullClockEvery; i++)
        {
            await node.PublishAsync(topic, new byte[1], default);
        }
    }

    private static async Task<string> SettleAsync(Settings s)
    {
        await using var node = await StartAsync(s.Options);
        var (_, topic) = await node.Policies.CreateAsync("keys", new() { KeepBytes = 1 }, default);
        await node.AttachEntitiesAsync(topic, new KeyValue(), default);
        await FillAsync(node, topic);
        var isShort = s.Options.Retention.EntitySettle < TimeSpan.FromSeconds(1);
        await Cluster.UntilAsync(async () => !isShort || await HasMoreAsync(), () => "none came");
        return await HasMoreAsync() ? "a checkpoint" : "none";

        async Task<bool> HasMoreAsync() => await node.CountAsync(topic, 1024, default) > 0;
    }

    private static async Task<string> WithKeysAsync(
        Settings s, Func<IReplicatedEntities<KeyValue>, Task<string>> observe)
    {
        await using var node = await StartAsync(s.Options);
        return await observe(
            await node.AttachEntitiesAsync(Cluster.Topic, new KeyValue(), default));
    }

    private static Task<MultiValueRegister<string>> GetAsync(
        IReplicatedEntities<KeyValue> keys, string key) =>
        keys.AskAsync<MultiValueRegister<string>>(key, new KeyValueCommand.Get(), default);

    private static bool IsLive(IReplicatedEntities<KeyValue> keys, string key) =>
        keys.TryRead<MultiValueRegister<string>>(key, out _);

    [EventName("mark")]
    private sealed record Mark;

    /// <summary>Is deleted by its first event; impure unless the step is 0.</summary>
    private sealed class Marks(int step) : ReplicatedEntity<Mark, Mark, int>
    {
        private int _last = 1;

        protected internal override int Empty => 0;

        protected internal override Decision Decide(int state, Mark command) => Store(command);

        protected internal override int Apply(int state, Mark change, EventContext context) =>
            _last += step;

        protected internal override bool IsDeleted(int state) => state > 0;
    }
}
