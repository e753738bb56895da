using System.Diagnostics.Metrics;
using Gossip.Actors.Features.Latest;

namespace Gossip.Actors.Features.Metrics;

/// <summary>The metrics of latest-value topics, read only when they are collected.</summary>
internal static class LatestMeter
{
    public static void AddTo(
        Meter meter, LatestTopics topics, SeriesLimit series, TimeProvider time)
    {
        var statuses = new SharedLook<LatestStatus[]>(
            () => series.Keep("latest-topic", topics.Statuses, s => (s.IsIncomplete, s.LiveBytes)),
            time);
        Gauge("keys", "Keys that have a value.", s => s.Keys);
        Gauge("live.bytes", "Size of the values and remembered deletions.", s => s.LiveBytes);
        Gauge("uncovered.bytes", "Size of entries that no snapshot covers.", s => s.UncoveredBytes);
        Gauge("incomplete", "1 if uncovered entries are missing.", s => s.IsIncomplete ? 1 : 0);
        Counter("snapshots", "Snapshots that this node wrote.", s => s.SnapshotsWritten);
        Counter("malformed", "Writes and snapshots that were ignored.", s => s.Malformed);

        void Gauge(string name, string help, Func<LatestStatus, long> value) =>
            meter.CreateObservableGauge($"gossip.latest.{name}", Observe(value), null, help);

        void Counter(string name, string help, Func<LatestStatus, long> value) =>
            meter.CreateObservableCounter($"gossip.latest.{name}", Observe(value), null, help);

        Func<IEnumerable<Measurement<long>>> Observe(Func<LatestStatus, long> value)
        {
            var read = statuses.Reader();
            return () => read().Select(status => new Measurement<long>(
                value(status), new KeyValuePair<string, object?>("topic", status.Topic)));
        }
    }
}
