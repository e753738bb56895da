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
    private const string TracesPath = "/v1/traces";
    private const string MetricsPath = "/v1/metrics";

    /// <summary>Time that a stop waits for each of the last messages to a dead collector.</summary>
    private readonly int _lastMilliseconds;

    private readonly TracerProvider _traces;
    private readonly MeterProvider _metrics;
    private readonly ExportFailureListener _failures;

    private TelemetryExport(Uri? collector, TimeSpan lastExport, ExportFailureListener failures)
    {
        _failures = failures;
        _lastMilliseconds = (int)lastExport.TotalMilliseconds;
        var resource = ResourceBuilder.CreateEmpty()
            .AddService("gossip", serviceVersion: ApiNames.Version)
            .AddTelemetrySdk()
            .AddEnvironmentVariableDetector();
        _traces = Sdk.CreateTracerProviderBuilder()
            .SetResourceBuilder(resource)
            .AddSource(GossipNode.TraceSourceName)
            .AddAspNetCoreInstrumentation()
            .AddOtlpExporter(exporter => Aim(exporter, collector, TracesPath))
            .Build();
        _metrics = Sdk.CreateMeterProviderBuilder()
            .SetResourceBuilder(resource)
            .AddMeter(GossipNode.MeterName, "System.Runtime")
            .AddOtlpExporter(exporter => Aim(exporter, collector, MetricsPath))
            .Build();
    }

    /// <summary>Null when neither the setting nor the environment names a collector.</summary>
    public static TelemetryExport? Start(
        string? collector, TimeSpan lastExport, ILoggerFactory logs, TimeProvider time) =>
        collector is null && Environment.GetEnvironmentVariable(EndpointVariable) is null or ""
            ? null
            : new(
                collector is null ? null : new(collector), lastExport,
                new(logs.CreateLogger("Gossip.Host.Telemetry"), time));

    /// <summary>
    /// Sets the exporter's address. The exporter adds the paths of OTLP over HTTP only to an
    /// address from the environment.
    /// </summary>
    internal static void Aim(OtlpExporterOptions exporter, Uri? collector, string signalPath)
    {
        if (collector is null)
        {
            return;
        }

        var path = collector.AbsolutePath.TrimEnd('/');
        path = path.EndsWith(TracesPath, StringComparison.Ordinal) ? path[..^TracesPath.Length]
            : path.EndsWith(MetricsPath, StringComparison.Ordinal) ? path[..^MetricsPath.Length]
            : path;
        exporter.Endpoint = exporter.Protocol == OtlpExportProtocol.HttpProtobuf
            ? new UriBuilder(collector) { Path = path + signalPath }.Uri
            : collector;
    }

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
        _failures.Dispose();
    }
}
