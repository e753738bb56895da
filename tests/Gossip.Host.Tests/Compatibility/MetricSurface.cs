using System.Text.RegularExpressions;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Host.Server;
using Gossip.Host.Tests.Fleets;
using Gossip.Host.Tests.Mqtt;
using Gossip.Tests.Nodes;
using Gossip.Tests.Releases;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>
/// Lists the instruments of a running node and an MQTT listener, and their metrics at /metrics.
/// Each label is an item of its own, so that a metric can get further labels.
/// </summary>
internal static partial class MetricSurface
{
    /// <summary>Some metrics exist only on a node with a listener, trust and a quota.</summary>
    private static readonly GossipOptions Options = new()
    {
        AllowInMemory = true,
        Listen = "127.0.0.1:0",
        Cluster = false,
        Topics = [new("news")],
        LatestTopics = [new("prices")],
        Discovery = new() { Multicast = MulticastMode.Off },
        Trust = new() { Enabled = TrustMode.On },
        Retention = new() { BytesMax = 1 << 30, SweepInterval = TimeSpan.FromMilliseconds(100) },
    };

    public static async Task<IEnumerable<string>> ListAsync() =>
    [
        .. (await ListNodeAsync()).Union(await ListSitesAsync()),
        .. await ListProblemsAsync(),
        .. await ListDiskAsync(),
        .. await ListMqttAsync(),
    ];

    /// <summary>Only a hub with a site that has been connected has these series.</summary>
    private static async Task<IEnumerable<string>> ListSitesAsync()
    {
        await using var cluster = new Cluster(onDisk: false);
        await using var hub = await ServedHub.StartAsync(cluster);
        await cluster.EnrolAsync("oslo", hub.Node);
        await hub.Node.WaitForSiteAsync("oslo", site => site.State == SiteState.Connected);

        // The name of the site's topic contains the hub's random identity.
        return (await ReadAsync(hub.Node, hub.Api))
            .Where(item => item.Contains("site", StringComparison.Ordinal))
            .Where(item => !item.Contains($"{hub.Node.Did}", StringComparison.Ordinal));
    }

    /// <summary>Only a node with a data directory has this series.</summary>
    private static async Task<IEnumerable<string>> ListDiskAsync()
    {
        await using var cluster = new Cluster(onDisk: true);
        var node = await cluster.StartAsync("node", null);
        await using var api = await ApiServer.StartAsync(
            node, new(Options, "127.0.0.1:0"), NullLoggerFactory.Instance, TimeProvider.System,
            CancellationToken.None);
        return (await ReadAsync(node, api))
            .Where(item => item.Contains("gossip_disk_", StringComparison.Ordinal));
    }

    /// <summary>The metric of problems has labels only while there is a problem.</summary>
    private static async Task<IEnumerable<string>> ListProblemsAsync()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("node", null);
        var problem = new NodeProblem("example", "It failed.", "Repair it.") { Topic = "news" };
        using var source = node.AddProblemSource(() => [problem]);
        await Cluster.UntilAsync(() => Task.FromResult(ListLabels().Any()), () => "the problem");
        return ListLabels();

        IEnumerable<string> ListLabels() => InstrumentSurface.List(node).Intersect(
            ["instrument gossip.problems code=example", "instrument gossip.problems topic=news"]);
    }

    private static async Task<IEnumerable<string>> ListNodeAsync()
    {
        using var deadline = new CancellationTokenSource(GossipProcess.Deadline);
        var (logs, time, stop) = (NullLoggerFactory.Instance, TimeProvider.System, deadline.Token);
        await using var node = await GossipNode.StartAsync(Options, logs, time, stop);
        await using var api = await ApiServer.StartAsync(
            node, new(Options, "127.0.0.1:0"), logs, time, stop);

        // Consumers have metrics of their own.
        await node.AttachAsync("news", "idle", () => new Idle(), null, stop);
        var subscription = await node.SubscribeAsync(new TopicName("news"), "reader", stop);
        await using var worker = await node.Groups.JoinAsync("news", "workers", null, stop);
        await node.PublishAsync("news", "text", null, stop);
        await subscription.AcknowledgeAsync(1, stop);

        // The size of the store is reported only after retention has measured it.
        while (node.Groups.List().Count == 0 || node.Limits().Any(limit => limit is
            { Limit: LimitKind.StoredBytes or LimitKind.StoredBytesPerTopic, Use: null }))
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), time, stop);
        }

        // The route waits only briefly for these figures, and serves the metrics without them.
        await node.MeasureConsumersAsync();
        await node.MeasureTopicsAsync();
        return await ReadAsync(node, api);
    }

    /// <summary>
    /// The listener gets a node of its own, because the node's metrics for the listener's topics
    /// appear at unpredictable times.
    /// </summary>
    private static async Task<IEnumerable<string>> ListMqttAsync()
    {
        await using var rig = await MqttRig.StartAsync(new(new(), "127.0.0.1:0"));

        // The counter of refusals has labels only after the first refusal.
        var client = await rig.ConnectAsync();
        await client.SubscribeAsync(new string('x', 2000));

        var items = await ReadAsync(rig.Api.Node, rig.Api.Server);
        return items.Where(item => item.Contains("gossip.mqtt.", StringComparison.Ordinal)
            || item.Contains("gossip_mqtt_", StringComparison.Ordinal));
    }

    private static async Task<IEnumerable<string>> ReadAsync(GossipNode node, ApiServer api)
    {
        using var client = new HttpClient { Timeout = GossipProcess.Deadline };
        var scrape = await client.GetStringAsync($"{api.Address}/metrics");
        return [.. InstrumentSurface.List(node), .. scrape.Split('\n').SelectMany(Describe)];
    }

    private static IEnumerable<string> Describe(string line) => line.Split(' ', '{') switch
    {
        ["#", "TYPE", var name, var type] => [$"/metrics {name}: {type}"],
        ["#" or "", ..] or [] => [],
        [var name, ..] =>
        [
            $"/metrics {name}",
            .. Label().Matches(line).Select(label => $"/metrics {name} {label.Value}"),
        ],
    };

    [GeneratedRegex("\\w+=\"[^\"]*\"")]
    private static partial Regex Label();

    private sealed class Idle : TopicActor<string>
    {
        protected override Task OnMessageAsync(string message, CancellationToken stop) =>
            Task.CompletedTask;
    }
}
