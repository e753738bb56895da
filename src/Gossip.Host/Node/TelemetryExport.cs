using Gossip.Actors;
using Gossip.AspNetCore.Contracts;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Gossip.Host.Node;

/// <summary>
/// Sends metrics and traces to an OpenTelemetry collector, until it is disposed. The standard
/// variables (<c>OTEL_SERVICE_NAME</c>, <c>OTEL_EXPORTER_OTLP_HEADERS</c> and others) apply.
/// </summary>
internal sealed class TelemetryExport : IDisposable
{
    private const string EndpointVariable = "OTEL_EXPORTER_OTLP_ENDPOINT";

    /// <summary>Time that a stop waits for each of the last messages to a dead collector.</summary>
    private readonly int _lastMilliseconds;

    private readonly TracerProvider _traces;
    private readonly MeterProvider _metrics;

    private TelemetryExport(Uri? collector, TimeSpan stopTimeout)
    {
        _lastMilliseconds = (int)(stopTimeout.TotalMilliseconds / 10);
        var resource = ResourceBuilder.CreateEmpty()
            .AddService("gossip", serviceVersion: ApiNames.Version)
            .AddTelemetrySdk()
            .AddEnvironmentVariableDetector();
        _traces = Sdk.CreateTracerProviderBuilder()
            .SetResourceBuilder(resource)
            .AddSource(GossipNode.TraceSourceName, "Microsoft.AspNetCore")
            .AddOtlpExporter(Aim)
            .Build();
        _metrics = Sdk.CreateMeterProviderBuilder()
            .SetResourceBuilder(resource)
            .AddMeter(GossipNode.MeterName, "System.Runtime")
            .AddOtlpExporter(Aim)
            .Build();

        void Aim(OtlpExporterOptions exporter)
        {
            // Once it is set, even to what it was, the environment's is taken as it is, without the
            // paths of OTLP over HTTP.
            if (collector is not null)
            {
                exporter.Endpoint = collector;
            }
        }
    }

    /// <summary>Null when neither the setting nor the environment names a collector.</summary>
    public static TelemetryExport? Start(string? collector, TimeSpan stopTimeout) =>
        collector is null && Environment.GetEnvironmentVariable(EndpointVariable) is null or ""
            ? null
            : new(collector is null ? null : new(collector), stopTimeout);

    /// <summary>Sends the metrics as they are now: those of a node that has stopped are gone.
    /// </summary>
    public void SendMetrics() => _metrics.ForceFlush(_lastMilliseconds);

    /// <summary>Sends what is left first.</summary>
    public void Dispose()
    {
        _traces.Shutdown(_lastMilliseconds);
        _metrics.Shutdown(_lastMilliseconds);
        _traces.Dispose();
        _metrics.Dispose();
    }
}
