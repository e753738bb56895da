using System.Diagnostics.Metrics;

namespace Gossip.Actors.Features.Metrics;

/// <summary>Gauges for what each topic of a node stores.</summary>
internal sealed class TopicMeter
{
    private readonly BackgroundReading<(TopicName Name, StoreStatistics Statistics)> _topics;

    public TopicMeter(Meter meter, GossipNode node, SeriesLimit series, TimeProvider time)
    {
        _topics = new(
            () => node.TopicStatusReader.ReadStatisticsAsync(CancellationToken.None), time);
        Gauge("entries", "Entries of a topic that this node stores.", t => t.Entries);
        Gauge("bytes", "Bytes of a topic's entries on this node.", t => t.Bytes);

        void Gauge(string name, string help, Func<StoreStatistics, long> value) =>
            meter.CreateObservableGauge(
                $"gossip.topic.{name}",
                () => series.Keep("topic", _topics.Collect(), topic => topic.Statistics.Bytes)
                    .Select(topic => new Measurement<long>(
                        value(topic.Statistics),
                        new KeyValuePair<string, object?>("topic", topic.Name.Value))),
                null,
                help);
    }

    /// <summary>Reads the current values, for a collector that can wait.</summary>
    public Task RefreshAsync() => _topics.RefreshAsync();
}
