using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// An empty node catches up with another over a shaped link, with default settings. The time is
/// compared with what the bytes on the wire need at the rate of the link.
/// </summary>
internal sealed class SlowLink : ICase
{
    /// <summary>A backlog of this many seconds outweighs the handshake.</summary>
    public const double DefaultSeconds = 60;

    private static readonly TimeProvider Time = TimeProvider.System;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    public async Task RunAsync(Settings settings, Report report)
    {
        var (rate, delay) = (settings.Kilobits * 125L, settings.RoundTrip / 2);
        var count = settings.Count ?? Math.Max(1, (int)(settings.Seconds * rate / settings.Size));
        var least = TimeSpan.FromSeconds((double)count * settings.Size / rate);
        var (down, up) = (new ShapedLine(rate, delay), new ShapedLine(rate, delay));
        using var holderProxy = new ShapingProxy(toNode: up, fromNode: down);
        using var receiverProxy = new ShapingProxy(toNode: down, fromNode: up);
        using var cluster = new NodeCluster(settings);
        var load = new Load(cluster, settings with { Publishers = 1 });

        var holder = await StartAsync(cluster, holderProxy, [], 0);
        await load.RunAsync(new Work(1) { Count = count });
        var receiver = await StartAsync(cluster, receiverProxy, [holderProxy.Address], load.Phase);
        var deadline = 3 * least + TimeSpan.FromMinutes(1);
        await UntilAsync(() => Task.FromResult(down.Bytes >= least.TotalSeconds * rate / 3));
        await holder.AskAsync("publish-other");
        JsonObject received = [], observed = [];
        await UntilAsync(async () =>
            (long)(received = await receiver.AskAsync("poll"))["received"]! == count);
        var wireBytes = down.Bytes;
        await UntilAsync(async () =>
            (observed = await receiver.AskAsync("observed"))["ms"]!.AsArray().Count > 0);

        var sent = await CounterAsync(holder, "entries-served")
            + await CounterAsync(holder, "entries-pushed");
        var seconds = Time.GetElapsedTime(
            holderProxy.FirstConnected!.Value, (long)received["last"]!).TotalSeconds;
        report.Add(new()
        {
            ["case"] = "slow-link",
            ["kbit_per_second"] = settings.Kilobits,
            ["round_trip_ms"] = settings.RoundTrip.TotalMilliseconds,
            ["entries"] = count,
            ["payload_bytes"] = (long)count * settings.Size,
            ["wire_bytes"] = wireBytes,
            ["seconds"] = Math.Round(seconds, 1),
            ["ratio"] = Math.Round(seconds * rate / wireBytes, 2),
            ["other_topic_ms"] = Math.Round((double)observed["ms"]![0]!),
            ["copies"] = sent - (count + 1), // One entry is on the other topic.
            ["disconnects"] = (int)observed["disconnects"]!,
            ["pulls_expired"] = await CounterAsync(receiver, "pulls-expired"),
        });

        Task UntilAsync(Func<Task<bool>> isDone) => NodeCluster.UntilAsync(
            async () =>
            {
                await Task.Delay(PollInterval, Time);
                return await isDone();
            },
            deadline,
            "the node did not catch up");
    }

    private static async Task<NodeProcess> StartAsync(
        NodeCluster cluster, ShapingProxy proxy, string[] bootstrap, int phase)
    {
        var node = cluster.Launch(NodeCluster.NodeCommand);
        node.ProxyAddress = proxy.Address;
        await node.OpenAsync($"{proxy.Node}", bootstrap, phase, after: 0);
        return node;
    }

    private static async Task<long> CounterAsync(NodeProcess node, string name) =>
        (long?)(await node.AskAsync("status"))["counters"]![name] ?? 0;
}
