using System.Diagnostics.Metrics;

namespace Gossip.Actors.Runtime;

/// <summary>Gauges for what each topic of a node stores.</summary>
internal sealed class TopicMeter
{
    private readonly BackgroundReading<TopicStatus> _topics;

    public TopicMeter(Meter meter, GossipNode node, SeriesLimit series, TimeProvider time)
    {
        _topics = new(() => node.TopicsAsync(CancellationToken.None), time);
        Gauge("entries", "Entries of a topic that this node stores.", t => t.Statistics.Entries);
        Gauge("bytes", "Bytes of a topic's entries on this node.", t => t.Statistics.Bytes);

        void Gauge(string name, string help, Func<TopicStatus, long> value) =>
            meter.CreateObservableGauge(
                $"gossip.topic.{name}",
                () => series.Keep("topic", _topics.Collect(), topic => topic.Statistics.Bytes)
                    .Select(topic => new Measurement<long>(
                        value(topic),
                        new KeyValuePair<string, object?>("topic", topic.Name.Value))),
                null,
                help);
    }

    /// <summary>Reads the current values, for a collector that can wait.</summary>
    public Task RefreshAsync() => _topics.RefreshAsync();
}
