using System.Collections.Concurrent;

namespace Gossip.Mqtt.Upkeep;

/// <summary>
/// Measures for how long nothing has arrived from each listener. That also works between nodes that
/// have no direct connection, and does not compare their clocks. Thread-safe.
/// </summary>
internal sealed class ListenerSilence(TimeProvider time)
{
    /// <summary>If this process was suspended, the others were not silent for that long.</summary>
    private static readonly TimeSpan StepMax = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<long, TimeSpan> _silences = new();
    private long _advancedAt = time.GetTimestamp();

    public TimeSpan Of(long listener) => _silences.GetOrAdd(listener, TimeSpan.Zero);

    public void Reset(long listener) => _silences.TryRemove(listener, out _);

    /// <summary>Adds the time since the last call. Call it about once a second.</summary>
    public void Advance()
    {
        var step = time.GetElapsedTime(_advancedAt);
        _advancedAt = time.GetTimestamp();
        foreach (var (listener, silence) in _silences)
        {
            _silences.TryUpdate(listener, silence + (step < StepMax ? step : StepMax), silence);
        }
    }
}
