using Gossip.Actors;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Gossip.Samples;

/// <summary>A node's metrics in OpenTelemetry; in earnest, with AddOtlpExporter.</summary>
public static class MonitoringSample
{
    public static async Task RunAsync(TextWriter output, CancellationToken stop)
    {
        await using var node = await Samples.StartAsync(stop);
        var exported = new List<MetricSnapshot>();
        using var metrics = Sdk.CreateMeterProviderBuilder()
            .AddMeter(GossipNode.MeterName)

            // Each node of a process has a meter of its own.
            .AddView(i => i.Meter.Scope == node ? null : MetricStreamConfiguration.Drop)
            .AddInMemoryExporter(exported)
            .Build();

        metrics.ForceFlush();
        foreach (var name in new[] { "gossip.ready", "gossip.peers.connected" })
        {
            var point = exported.Single(metric => metric.Name == name).MetricPoints[0];
            await output.WriteLineAsync($"{name} {point.GetGaugeLastValueLong()}", stop);
        }
    }
}
