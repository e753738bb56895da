using System.Diagnostics.Metrics;
using Gossip.Actors.Features.Backlogs;

namespace Gossip.Actors.Features.Metrics;

/// <summary>Gauges for the lag of consumers in messages and in seconds.</summary>
internal sealed class BacklogMeter
{
    private readonly BackgroundReading<ConsumerBacklog> _backlogs;

    public BacklogMeter(Meter meter, GossipNode node, SeriesLimit series, TimeProvider time)
    {
        _backlogs = new(() => node.BacklogsAsync(CancellationToken.None), time);
        AddGauges(ConsumerBacklog.Subscription, "a durable subscription has not acknowledged");
        AddGauges(ConsumerBacklog.Actor, "a topic actor has not handled");
        AddGauges(ConsumerBacklog.Group, "a consumer group has not finished");

        void AddGauges(string kind, string clause)
        {
            meter.CreateObservableGauge(
                $"gossip.{kind}.lag.messages", () => Observe(kind, backlog => backlog.Messages),
                null, $"Messages that {clause}.");
            meter.CreateObservableGauge(
                $"gossip.{kind}.lag.seconds", () => Observe(kind, backlog => backlog.Seconds),
                null, $"Age of the oldest message that {clause}.");
        }

        IEnumerable<Measurement<long>> Observe(string kind, Func<Backlog, long> value) => series
            .Keep(kind, _backlogs.Collect().Where(c => c.Kind == kind), c => c.Backlog.Messages)
            .Select(c => new Measurement<long>(
                value(c.Backlog), new("topic", c.Topic), new(kind, c.Name)));
    }

    public Task RefreshAsync() => _backlogs.RefreshAsync();
}
