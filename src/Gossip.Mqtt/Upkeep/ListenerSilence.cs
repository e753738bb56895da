using System.Collections.Concurrent;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Peers;

namespace Gossip.Mqtt.Upkeep;

/// <summary>
/// Measures for how long nothing has arrived from each listener. That also works between nodes that
/// have no direct connection, and does not compare their clocks. Thread-safe.
/// </summary>
internal sealed class ListenerSilence(ListenerContext context, ListenerRoster roster)
{
    /// <summary>After a long round of work, a listener may have been heard only a moment ago.
    /// </summary>
    private static readonly TimeSpan StepMax = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<long, TimeSpan> _silences = new();
    private readonly ConcurrentDictionary<long, long> _heartbeats = new();
    private long _advancedAt = context.Time.GetTimestamp();
    private ProcessPause? _lastPause = context.LastPause;

    public TimeSpan Of(long listener) => _silences.GetOrAdd(listener, TimeSpan.Zero);

    public void Reset(long listener) => _silences.TryRemove(listener, out _);

    /// <summary>Notes the version of a listener's heartbeat, or null once it has expired.</summary>
    public void NoteHeartbeat(long listener, long? version)
    {
        if (version is null)
        {
            _heartbeats.TryRemove(listener, out _);
            return;
        }

        Reset(listener);
        _heartbeats[listener] = version.Value;
    }

    public bool HasNoted(long listener, long heartbeat) =>
        _heartbeats.GetValueOrDefault(listener) >= heartbeat;

    /// <summary>Adds the time since the last call. Call it about once a second.</summary>
    public void Advance()
    {
        var now = context.Time.GetTimestamp();
        var pause = context.LastPause;

        // If this process was paused, the others were not silent for that long. Nor were they while
        // it could not reach the database, into which they write their heartbeats.
        var wasListening = pause == _lastPause && !NodeSeats.IsCutOff(context.Node);
        var step = wasListening ? context.Time.GetElapsedTime(_advancedAt, now) : TimeSpan.Zero;
        (_advancedAt, _lastPause) = (now, pause);

        // A connected instance that has lost the database keeps its clients, but cannot say so.
        var excused = NodeSeats.ListCutOffPeers(context.Node).Select(roster.FindRun).ToList();
        foreach (var (listener, silence) in _silences.Where(one => !excused.Contains(one.Key)))
        {
            _silences.TryUpdate(listener, silence + (step < StepMax ? step : StepMax), silence);
        }
    }
}
