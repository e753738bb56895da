using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Host.Configuration;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging.Abstractions;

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
    ];

    private static async Task<string> SettleAsync(Settings s)
    {
        await using var node = await GossipNode.StartAsync(
            s.Options, NullLoggerFactory.Instance, TimeProvider.System, default);
        var (_, topic) = await node.Policies.CreateAsync("keys", new() { KeepBytes = 1 }, default);
        await node.AttachEntitiesAsync(topic, new KeyValue(), default);
        for (var i = 0; i < 1024; i++)
        {
            await node.PublishAsync(topic, new byte[1], default);
        }

        var isShort = s.Options.Retention.EntitySettle < TimeSpan.FromSeconds(1);
        await Cluster.UntilAsync(async () => !isShort || await HasMoreAsync(), () => "none came");
        return await HasMoreAsync() ? "a checkpoint" : "none";

        async Task<bool> HasMoreAsync() => await node.CountAsync(topic, 1024, default) > 0;
    }

    private static async Task<string> WithKeysAsync(
        Settings s, Func<IReplicatedEntities<KeyValue>, Task<string>> observe)
    {
        await using var node = await GossipNode.StartAsync(
            s.Options, NullLoggerFactory.Instance, TimeProvider.System, default);
        return await observe(
            await node.AttachEntitiesAsync(Cluster.Topic, new KeyValue(), default));
    }

    private static Task<MultiValueRegister<string>> GetAsync(
        IReplicatedEntities<KeyValue> keys, string key) =>
        keys.AskAsync<MultiValueRegister<string>>(key, new KeyValueCommand.Get(), default);

    private static bool IsLive(IReplicatedEntities<KeyValue> keys, string key) =>
        keys.TryRead<MultiValueRegister<string>>(key, out _);
}
