using System.Diagnostics.Metrics;
using Gossip.Actors;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Fleets;

/// <summary>What a hub reports about its sites.</summary>
[Row("G29")]
[Slow]
public sealed class SiteStatusTests
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(1);

    [Fact]
    public async Task A_site_has_the_backlog_of_its_topic_and_the_time_of_its_own_last_message()
    {
        await using var cluster = new Cluster();
        var hub = await cluster.StartHubAsync();
        var oslo = await cluster.EnrolAsync("oslo", hub);
        await using var idle = await hub.Groups.JoinAsync(FleetTopics.Site("oslo"), "ledger");

        await hub.PublishAsync(FleetTopics.Site("oslo"), "command");
        var silent = await hub.WaitForSiteAsync("oslo", s => s is { Backlog.Messages: 1, Lag: 0 });
        await oslo.PublishManyAsync(FleetTopics.OwnSite, ["a", "b"]);

        Assert.Null(silent.LastMessage);
        Assert.Equal(SiteState.Connected, silent.State);
        await hub.WaitForSiteAsync("oslo", s => s is { Backlog.Messages: 3, LastMessage: { } });
    }

    [Fact]
    public async Task An_offline_site_is_remembered_and_is_no_alarm_until_the_configured_time()
    {
        using var log = new LoggedWarnings();
        await using var cluster = new Cluster { Logs = log };
        var hub = await cluster.StartHubAsync(
            "hub", o => o with { Times = o.Times with { PartitionThreshold = Moment } });
        var oslo = await cluster.EnrolAsync("oslo", hub);
        await cluster.KillAsync(oslo);
        await hub.WaitForSiteAsync("oslo", site => site.State == SiteState.Offline);

        // Enrolling another site takes far longer than the threshold of a partition.
        await cluster.EnrolAsync("bergen", hub);
        Assert.Empty(hub.Status().Partitions);
        Assert.Empty(hub.TopicWarnings());
        Assert.Empty(await hub.CheckAsync());
        Assert.Empty(log.With($"{oslo.Did} has been unreachable"));

        var offline = await hub.WaitForSiteAsync("oslo", site => site.State == SiteState.Offline);
        await hub.Fleet.RemoveAsync("bergen");
        await cluster.StopAsync(hub);
        hub = await cluster.StartHubAsync(new() { OfflineWarning = Moment });

        var overdue = await hub.WaitForSiteAsync("oslo", site => site.State == SiteState.Overdue);
        Assert.InRange(
            overdue.LastConnected!.Value, offline.LastConnected!.Value,
            TimeProvider.System.GetUtcNow());
        Assert.StartsWith("Site 'oslo' has been offline", Assert.Single(hub.TopicWarnings()));
        Assert.Equal(1, MeasureTopicWarnings(hub));
        Assert.Empty(await hub.CheckAsync());
        Assert.Single(log.With("Site 'oslo' has been offline"));
    }

    private static long MeasureTopicWarnings(GossipNode node)
    {
        var count = 0L;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Scope == node && instrument.Name == "gossip.topic.warnings")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => count += value);
        listener.Start();
        listener.RecordObservableInstruments();
        return count;
    }
}
