using System.Diagnostics.Metrics;

namespace Gossip.AspNetCore.Api;

/// <summary>Reads the current values of observable instruments.</summary>
internal static class Observation
{
    /// <summary>Reads those whose meter has a scope, and whose name has a prefix.</summary>
    public static void Collect(object scope, string prefix, MeasurementCallback<long> record)
    {
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, self) =>
            {
                if (ReferenceEquals(instrument.Meter.Scope, scope) && instrument.IsObservable
                    && instrument.Name.StartsWith(prefix, StringComparison.Ordinal))
                {
                    self.EnableMeasurementEvents(instrument);
                }
            },
        };
        listener.SetMeasurementEventCallback(record);
        listener.Start();
        listener.RecordObservableInstruments();
    }
}
