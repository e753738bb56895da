using System.Diagnostics.Tracing;
using System.Globalization;

namespace Gossip.Host.Node;

/// <summary>Logs failed exports, which the OTLP exporter reports only as events.</summary>
internal sealed partial class ExportFailureListener(ILogger logger, TimeProvider time)
    : EventListener
{
    private const string SourceName = "OpenTelemetry-Exporter-OpenTelemetryProtocol";

    /// <summary>Traces are sent every five seconds, and would fill the log.</summary>
    private static readonly TimeSpan PauseMin = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private long? _loggedAt;

    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name == SourceName)
        {
            EnableEvents(eventSource, EventLevel.Warning);
        }
    }

    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        if (eventData.EventSource.Name != SourceName || eventData.Message is not { } format)
        {
            return;
        }

        lock (_gate)
        {
            if (_loggedAt is { } at && time.GetElapsedTime(at) < PauseMin)
            {
                return;
            }

            _loggedAt = time.GetTimestamp();
        }

        // The further lines are a stack trace.
        object?[] values = [.. eventData.Payload ?? Enumerable.Empty<object?>()];
        var text = string.Format(CultureInfo.InvariantCulture, format, values);
        ExportFailed(logger, text.Split('\n')[0].Trim());
    }

    [LoggerMessage(521, LogLevel.Warning,
        "Metrics or traces could not be sent to the OpenTelemetry collector. Check the setting "
        + "collector and OTEL_EXPORTER_OTLP_PROTOCOL. This is logged at most every five minutes. "
        + "{Reason}")]
    private static partial void ExportFailed(ILogger logger, string reason);
}
