using System.Diagnostics;

namespace Gossip.Crash;

/// <summary>
/// Records what the instances have acknowledged, and what their handlers have received. It is in
/// the trial's process, so no fault touches it. Thread-safe.
/// </summary>
internal sealed class SeatLedger
{
    /// <summary>
    /// A cancellation can reach the other instances too late. They need 8 seconds to notice that
    /// its instance is frozen, so one that is acknowledged this long before the due time must hold.
    /// </summary>
    public static readonly TimeSpan CancellationLead = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly long _began = Stopwatch.GetTimestamp();

    /// <summary>The messages that must be handled, and from when on that is possible.</summary>
    private readonly Dictionary<long, TimeSpan> _owed = [];

    private readonly HashSet<long> _handled = [];
    private readonly HashSet<long> _published = [];
    private readonly HashSet<long> _canceled = [];
    private readonly HashSet<long> _canceledLate = [];
    private readonly Dictionary<long, long> _values = [];
    private readonly SortedDictionary<string, long> _failedCalls = new(StringComparer.Ordinal);
    private long _lastNumber;
    private int _delayed;
    private int _repeated;
    private int _handlerFailures;
    private int _puts;

    public TimeSpan Now => Stopwatch.GetElapsedTime(_began);

    /// <summary>Returns the number of a new message or key.</summary>
    public long NextNumber() => Interlocked.Increment(ref _lastNumber);

    public void RecordMessage(long number, TimeSpan delay)
    {
        lock (_gate)
        {
            _owed.Add(number, Now + delay);
            _delayed += delay > TimeSpan.Zero ? 1 : 0;
        }
    }

    public void RecordCancellation(long number, TimeSpan due)
    {
        lock (_gate)
        {
            (Now + CancellationLead <= due ? _canceled : _canceledLate).Add(number);
        }
    }

    /// <summary>The values of a key must rise, so that a higher one supersedes this one.</summary>
    public void RecordValue(long key, long value)
    {
        lock (_gate)
        {
            _values[key] = value;
            _puts++;
        }
    }

    public void RecordDelivery(long number, bool isHandled)
    {
        lock (_gate)
        {
            _published.Add(number);
            _handlerFailures += isHandled ? 0 : 1;
            _repeated += isHandled && !_handled.Add(number) ? 1 : 0;
        }
    }

    public void RecordFailedCall(string reason)
    {
        lock (_gate)
        {
            _failedCalls[reason] = _failedCalls.GetValueOrDefault(reason) + 1;
        }
    }

    public long[] FindUnhandled(TimeSpan dueBy)
    {
        lock (_gate)
        {
            return
            [
                .. _owed.Where(owed => owed.Value <= dueBy && !_handled.Contains(owed.Key))
                    .Select(owed => owed.Key),
            ];
        }
    }

    public long[] FindPublishedDespiteCancellation()
    {
        lock (_gate)
        {
            return [.. _canceled.Where(_published.Contains)];
        }
    }

    /// <summary>Returns the last acknowledged value of each key.</summary>
    public Dictionary<long, long> CopyValues()
    {
        lock (_gate)
        {
            return new(_values);
        }
    }

    public SeatReport.Totals Count()
    {
        lock (_gate)
        {
            return new()
            {
                Acknowledged = _owed.Count,
                Delayed = _delayed,
                Unhandled = _owed.Keys.Count(number => !_handled.Contains(number)),
                Repeated = _repeated,
                HandlerFailures = _handlerFailures,
                Canceled = _canceled.Count,
                CanceledButPublished = _canceled.Count(_published.Contains),
                CanceledLate = _canceledLate.Count,
                CanceledLateAndPublished = _canceledLate.Count(_published.Contains),
                Values = _puts,
                FailedCalls = new(_failedCalls, StringComparer.Ordinal),
            };
        }
    }
}
