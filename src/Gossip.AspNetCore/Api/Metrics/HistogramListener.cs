using System.Diagnostics.Metrics;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Sums up what the histograms of one scope record from now on, for Prometheus: an instrument keeps
/// nothing itself.
/// </summary>
internal sealed class HistogramListener : IDisposable
{
    private readonly List<Histogram> _all = [];
    private readonly MeterListener _listener;

    public HistogramListener(object scope)
    {
        _listener = new()
        {
            InstrumentPublished = (instrument, self) =>
            {
                if (instrument is Histogram<double> histogram
                    && ReferenceEquals(instrument.Meter.Scope, scope))
                {
                    var sums = new Histogram(histogram);
                    _all.Add(sums);
                    self.EnableMeasurementEvents(instrument, sums);
                }
            },
        };
        _listener.SetMeasurementEventCallback<double>(
            (_, value, _, sums) => ((Histogram)sums!).Add(value));
        _listener.Start();
    }

    /// <summary>The histograms; the meter has all its instruments before it is listened to.
    /// </summary>
    public IReadOnlyList<Histogram> All => _all;

    public void Dispose() => _listener.Dispose();

    /// <summary>How many values were at most as high as each bound.</summary>
    public sealed class Histogram(Histogram<double> instrument)
    {
        private readonly double[] _bounds =
            [.. instrument.Advice?.HistogramBucketBoundaries ?? []];

        private readonly long[] _counts =
            new long[(instrument.Advice?.HistogramBucketBoundaries?.Count ?? 0) + 1];

        private readonly Lock _gate = new();
        private double _sum;

        /// <summary>With the unit in seconds, as Prometheus wants it.</summary>
        public string Name => instrument.Name + (instrument.Unit == "s" ? ".seconds" : "");

        public string Help => instrument.Description ?? "";

        public void Add(double value)
        {
            lock (_gate)
            {
                var bucket = 0;
                while (bucket < _bounds.Length && value > _bounds[bucket])
                {
                    bucket++;
                }

                _counts[bucket]++;
                _sum += value;
            }
        }

        /// <summary>
        /// The bounds, the last infinite, each with the number of values up to it; and the sum.
        /// </summary>
        public (IReadOnlyList<(double Bound, long Count)> Buckets, double Sum) Read()
        {
            lock (_gate)
            {
                var total = 0L;
                return (
                    [.. _bounds.Append(double.PositiveInfinity)
                        .Zip(_counts, (bound, count) => (bound, total += count))],
                    _sum);
            }
        }
    }
}
