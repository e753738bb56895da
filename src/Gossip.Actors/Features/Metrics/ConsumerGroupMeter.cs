using System.Diagnostics.Metrics;
using Gossip.Actors.Features.Groups;

namespace Gossip.Actors.Features.Metrics;

/// <summary>The metrics of a node's consumer groups, read only when they are collected.</summary>
internal sealed class ConsumerGroupMeter : IDisposable
{
    private readonly Meter _meter;
    private readonly SharedLook<(ConsumerGroupStatus Status, KnownGroup Group)[]> _groups;

    public ConsumerGroupMeter(GossipNode node, SeriesLimit series)
    {
        var did = node.Did.ToString();
        _groups = new(
            () => series.Keep(
                "group", node.Groups.Measure(), g => (g.Status.DeadLetters > 0, g.Status.Lag)),
            node.Time);
        _meter = new(new MeterOptions(GossipNode.MeterName)
        {
            Version = typeof(ConsumerGroupMeter).Assembly.GetName().Version!.ToString(3),
            Scope = node,
            Tags = [new("gossip.did", did)],
        });
        Gauge("lag", "Entries that a consumer group has not finished.", s => s.Lag);
        Gauge("workers", "Live workers of a consumer group.", s => s.Workers.Count);
        Gauge(
            "buckets", "Buckets on which this node's worker works.",
            s => s.Workers.Where(worker => worker.Node == did).Sum(worker => worker.Buckets));
        Gauge("dead.letters", "Messages whose dead letters need attention.", s => s.DeadLetters);
        Counter(
            "duplicates", "Messages handled on both sides of a partition.", (s, _) => s.Duplicates);
        Counter("lost", "Entries deleted before they were handled.", (s, _) => s.LostEntries);
        Counter("handled", "Messages handled on this node.", (_, g) => g[GroupCounter.Handled]);
        Counter("skipped", "Messages of unknown types skipped on this node.", (s, _) => s.Skipped);
        Counter("failed", "Attempts that failed on this node.", (_, g) => g[GroupCounter.Failed]);
        Counter(
            "given.up", "Messages that this node wrote as dead letters.",
            (_, group) => group[GroupCounter.DeadLettersWritten]);

        // Instruments are collected in the order of their creation, and this one counts what all
        // earlier ones have omitted.
        _meter.CreateObservableGauge(
            "gossip.series.omitted", () => series.Omitted, null,
            "Topics and consumers that have no metrics because of sizes.metric-series-max.");
    }

    public void Dispose() => _meter.Dispose();

    private void Gauge(string name, string help, Func<ConsumerGroupStatus, long> value) =>
        _meter.CreateObservableGauge(
            $"gossip.group.{name}", Observe((status, _) => value(status)), null, help);

    private void Counter(
        string name, string help, Func<ConsumerGroupStatus, KnownGroup, long> value) =>
        _meter.CreateObservableCounter($"gossip.group.{name}", Observe(value), null, help);

    private Func<IEnumerable<Measurement<long>>> Observe(
        Func<ConsumerGroupStatus, KnownGroup, long> value)
    {
        var read = _groups.Reader();
        return () => read().Select(each => new Measurement<long>(
            value(each.Status, each.Group),
            new KeyValuePair<string, object?>("topic", each.Status.Topic),
            new KeyValuePair<string, object?>("group", each.Status.Name)));
    }
}
