using Gossip.Actors;
using Gossip.Mqtt.Messages;

namespace Gossip.Mqtt.Context;

/// <summary>Finds the messages that peers published while they were unreachable. Thread-safe.
/// </summary>
internal sealed class LateArrivals(ListenerContext context)
{
    /// <summary>The late messages of older returns are delivered like any others.</summary>
    private const int ReturnsMax = 64;

    /// <summary>Nodes whose clocks differ by less correct neither of them.</summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly string _self = context.Node.Did.ToString();
    private readonly Dictionary<string, TimeSpan> _lastSeen = [];
    private readonly Dictionary<string, PeerReturn> _connected = [];
    private readonly Queue<(string Peer, PeerReturn Return)> _returns = [];
    private long _start = context.Time.GetTimestamp();
    private long _lastNoted = -1;

    /// <summary>The present, counted as the times of a <see cref="Lateness"/> are.</summary>
    public TimeSpan Now => context.Time.GetElapsedTime(_start);

    /// <summary>Returns an instance for another topic, whose times count from the same start.
    /// </summary>
    public LateArrivals ForAnotherTopic() => new(context) { _start = _start };

    /// <summary>Notes which peers are connected, and returns the time of this look.</summary>
    public TimeSpan Check()
    {
        lock (_gate)
        {
            return Check(ReadClockOffsets());
        }
    }

    /// <summary>Notes a message that the live reader has just received.</summary>
    public void Note(Message<byte[]> message)
    {
        using var scope = _gate.EnterScope();
        var position = message.Position.Position;
        if (position == _lastNoted)
        {
            return;
        }

        _lastNoted = position;
        var author = message.Author;
        if (author == _self || _connected.GetValueOrDefault(author) is { IsOver: true })
        {
            return;
        }

        var offsets = ReadClockOffsets();
        var now = Check(offsets);
        if (_connected.TryGetValue(author, out var current))
        {
            var wasKept = current.HasLateMessages;
            var origin = EstimateTimeOf(offsets[author]) - now;
            current.Note(position, message.Time, origin, now);
            if (current.HasLateMessages && !wasKept)
            {
                Keep(author, current);
            }
        }
    }

    /// <summary>Returns null unless a message that was noted appears to be late.</summary>
    public Lateness? Judge(Message<byte[]> message)
    {
        using var scope = _gate.EnterScope();
        foreach (var (peer, earlier) in _returns)
        {
            if (earlier.Judge(message.Position.Position, message.Time) is { } lateness
                && peer == message.Author)
            {
                return lateness;
            }
        }

        return null;
    }

    /// <summary>
    /// Returns the earliest time with which a peer may date its entries now. The offset compares
    /// the uncorrected clocks, and a peer that is far ahead may have been outvoted.
    /// </summary>
    private DateTimeOffset EstimateTimeOf(TimeSpan offset)
    {
        var ahead = offset - context.Node.Clock.Correction;
        return ahead > ClockTolerance ? context.Now : context.Now + ahead;
    }

    private Dictionary<string, TimeSpan> ReadClockOffsets() => context.Node.Peers()
        .Where(peer => peer is { Did: not null, ClockOffset: not null })
        .DistinctBy(peer => peer.Did)
        .ToDictionary(peer => peer.Did!, peer => TimeSpan.FromMilliseconds(peer.ClockOffset ?? 0));

    private TimeSpan Check(Dictionary<string, TimeSpan> offsets)
    {
        var now = Now;
        foreach (var lost in _connected.Keys.Where(peer => !offsets.ContainsKey(peer)))
        {
            _connected.Remove(lost);
        }

        foreach (var peer in offsets.Keys)
        {
            TimeSpan? lastSeen = _lastSeen.TryGetValue(peer, out var time) ? time : null;
            _connected.TryAdd(peer, new(lastSeen, now));
            _lastSeen[peer] = now;
        }

        return now;
    }

    private void Keep(string peer, PeerReturn current)
    {
        _returns.Enqueue((peer, current));
        if (_returns.Count > ReturnsMax)
        {
            _returns.Dequeue();
        }
    }
}
