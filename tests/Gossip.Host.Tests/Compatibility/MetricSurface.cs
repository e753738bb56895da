using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Host.Server;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>
/// Lists the instruments of a running node and its metrics at /metrics. Each label is an item of
/// its own, so that a metric can get further labels.
/// </summary>
internal static partial class MetricSurface
{
    /// <summary>Some metrics exist only on a node with a listener, trust and a quota.</summary>
    private static readonly GossipOptions Options = new()
    {
        Listen = "127.0.0.1:0",
        Cluster = false,
        Topics = [new("news")],
        LatestTopics = [new("prices")],
        Discovery = new() { Multicast = MulticastMode.Off },
        Trust = new() { Enabled = TrustMode.On },
        Retention = new() { BytesMax = 1 << 30, SweepInterval = TimeSpan.FromMilliseconds(100) },
    };

    public static async Task<IEnumerable<string>> ListAsync()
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
        while (!node.Groups.List().Any() || node.Limits().Any(limit => limit is
            { Limit: LimitKind.StoredBytes or LimitKind.StoredBytesPerTopic, Use: null }))
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), time, stop);
        }

        using var client = new HttpClient();
        var scrape = await client.GetStringAsync($"{api.Address}/metrics", stop);
        return [.. InstrumentsOf(node), .. scrape.Split('\n').SelectMany(Describe)];
    }

    private static List<string> InstrumentsOf(GossipNode node)
    {
        var items = new List<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (ReferenceEquals(instrument.Meter.Scope, node))
            {
                items.AddRange(Describe(instrument));

                // Other instruments report from the node's threads, and only by chance.
                if (instrument.IsObservable)
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            }
        };
        listener.SetMeasurementEventCallback<long>((instrument, _, tags, _) => items.AddRange(
            tags.ToArray().Select(tag => $"instrument {instrument.Name} {tag.Key}={tag.Value}")));
        listener.Start();
        listener.RecordObservableInstruments();
        return items;
    }

    private static IEnumerable<string> Describe(Instrument instrument) =>
    [
        $"instrument {instrument.Name}: {instrument.GetType().Name.Split('`')[0]} of "
            + $"{instrument.Meter.Name}{(instrument.Unit is { } unit ? $", in {unit}" : "")}",
        .. (instrument.Meter.Tags ?? []).Select(tag => $"meter {instrument.Meter.Name} {tag.Key}"),
    ];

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
