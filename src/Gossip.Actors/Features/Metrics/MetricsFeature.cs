using Gossip.Actors.Features.Requests;

namespace Gossip.Actors.Features.Metrics;

/// <summary>
/// Publishes the node's metrics. A collector can read the instruments at once, so they exist only
/// while the node runs.
/// </summary>
internal sealed class MetricsFeature
{
    public MetricsFeature(
        GossipNode node, NodeFrame frame, NodeStatusReader status, RequestCounters requests) =>
        frame.Lifecycle.OnStart(StartStage.Intake, () =>
        {
            Meter = new(node, status.CounterNames, frame.Outputs, frame.Storage.Store, node.Time);
            frame.Lifecycle.OnStop(StopStage.Intake, Meter.Dispose);
            var groupMeter = new ConsumerGroupMeter(node, Meter.Series);
            frame.Lifecycle.OnStop(StopStage.Intake, groupMeter.Dispose);
            requests.AddTo(Meter.Meter);
        });

    /// <summary>Null until the node has started.</summary>
    public GossipMeter? Meter { get; private set; }
}
