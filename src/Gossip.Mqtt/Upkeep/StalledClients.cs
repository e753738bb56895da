using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Upkeep;

/// <summary>
/// Limits the memory of all clients that accept no messages, by disconnecting those that hold the
/// most. Shrinking every queue instead would cost healthy clients their messages with QoS 0.
/// </summary>
internal sealed class StalledClients(ClientRegistry clients, long bytesMax)
{
    /// <summary>A client is stalled if it accepts nothing from one check to the next.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>The objects around a message, which all its subscribers share.</summary>
    private const int MessageOverhead = 1024;

    /// <summary>The charge for a place in a queue, which also bounds the work of a check.</summary>
    private const int PlaceOverhead = 64;

    private Dictionary<ActiveSession, long> _progress = [];

    public void CloseLargest()
    {
        var counted = new HashSet<Publication>();
        var total = 0L;
        foreach (var (session, _) in FindStalled().OrderBy(stalled => stalled.Bytes))
        {
            total += total > bytesMax ? 0 : CountNewBytes(session, counted);
            if (total > bytesMax)
            {
                session.Control.Refuse(
                    Reason.QuotaExceeded,
                    "It accepts no messages, and the memory for such clients is used up.");
            }
        }
    }

    private static long CountNewBytes(ActiveSession session, HashSet<Publication> counted)
    {
        using var scope = session.Gate.EnterScope();
        var bytes = 0L;
        foreach (var (message, size) in session.State.Backlog)
        {
            bytes += PlaceOverhead + (counted.Add(message) ? size + MessageOverhead : 0);
        }

        return bytes;
    }

    private List<(ActiveSession Session, int Bytes)> FindStalled()
    {
        var before = _progress;
        _progress = [];
        var stalled = new List<(ActiveSession, int)>();
        foreach (var session in clients.ListSessions())
        {
            using var scope = session.Gate.EnterScope();
            if (session.State is { IsPaused: false, WaitingBytes: > 0 } state)
            {
                var progress = session.Sent + state.Acknowledged;
                _progress[session] = progress;
                if (before.TryGetValue(session, out var earlier) && earlier == progress)
                {
                    stalled.Add((session, state.WaitingBytes));
                }
            }
        }

        return stalled;
    }
}
