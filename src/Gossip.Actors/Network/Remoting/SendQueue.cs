using System.Diagnostics.CodeAnalysis;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// Messages that wait for the peer's window: control first, then own and relayed ones in turn, as a
/// busy publisher must still answer pulls. Direct messages get as many bytes as those two together.
/// Each priority is bounded in bytes, so a slow peer costs only so much memory and delays no other.
/// Not thread-safe, except <see cref="MostBytes"/>.
/// </summary>
/// <param name="bytesMax">Limit of each priority.</param>
/// <param name="burstBytesMax">
/// Own entries beyond that, for <see cref="BurstTime"/>. A dropped push leaves a gap that holds up
/// all later entries until it is pulled, so a peer that only pauses is waited for.
/// </param>
internal sealed class SendQueue(int bytesMax, int burstBytesMax = 0)
{
    /// <summary>
    /// Longer than a busy peer's disk or collector pauses. After it the peer pulls what it lacks,
    /// and a push would bring a copy.
    /// </summary>
    public static readonly TimeSpan BurstTime = TimeSpan.FromSeconds(1);

    private const int Own = (int)SendPriority.Own;
    private const int Direct = (int)SendPriority.Direct;

    private readonly Queue<(SessionMessage Message, TimeSpan Added)>[] _messages =
        [new(), new(), new(), new()];

    private readonly long[] _bytes = new long[4];
    private bool _isRelayedNext;

    /// <summary>The bytes that replication may send before the next direct message.</summary>
    private long _replicationCredit;

    /// <summary>Bytes in the fullest priority: each has its own limit.</summary>
    public long MostBytes => _bytes.Max();

    public bool IsEmpty => _messages is [{ Count: 0 }, { Count: 0 }, { Count: 0 }, { Count: 0 }];

    public bool HasDirect => _messages[Direct].Count > 0;

    private bool IsDirectNext => _messages is [{ Count: 0 }, var own, var relayed, { Count: > 0 }]
        && (_replicationCredit <= 0 || own.Count + relayed.Count == 0);

    /// <summary>Adds a message; false when its priority is full. One message always fits.</summary>
    public bool TryAdd(SessionMessage message, SendPriority priority, TimeSpan now = default)
    {
        var index = (int)priority;
        var cost = CostOf(message);
        if (_bytes[index] > 0 && _bytes[index] + cost > LimitOf(message, priority))
        {
            return false;
        }

        _messages[index].Enqueue((message, now));
        _bytes[index] += cost;
        return true;
    }

    /// <summary>
    /// Ends a burst that the peer does not take in time, oldest first, as CoDel does (RFC 8289).
    /// So all peers' bursts are of the same new entries. Returns how many were dropped.
    /// </summary>
    public int DropOverdue(TimeSpan now)
    {
        var before = _messages[Own].Count;
        while (_bytes[Own] > bytesMax && _messages[Own].Count > 1
            && now - _messages[Own].Peek().Added >= BurstTime)
        {
            Dequeue(Own);
        }

        return before - _messages[Own].Count;
    }

    /// <summary>Takes the next message, or only a control message, by priority.</summary>
    public bool TryTake(bool onlyControl, [NotNullWhen(true)] out SessionMessage? message)
    {
        if (!onlyControl && IsDirectNext)
        {
            message = Dequeue(Direct);
            _replicationCredit = Math.Min(_replicationCredit, 0) + CostOf(message);
            return true;
        }

        ReadOnlySpan<SendPriority> order = onlyControl ? [SendPriority.Control]
            : _isRelayedNext ? [SendPriority.Control, SendPriority.Relayed, SendPriority.Own]
            : [SendPriority.Control, SendPriority.Own, SendPriority.Relayed];
        foreach (var priority in order)
        {
            if (_messages[(int)priority].Count > 0)
            {
                message = Dequeue((int)priority);
                _isRelayedNext = priority == SendPriority.Control
                    ? _isRelayedNext
                    : priority == SendPriority.Own;
                _replicationCredit = Math.Max(_replicationCredit, 0) - CostOf(message);
                return true;
            }
        }

        message = null;
        return false;
    }

    private SessionMessage Dequeue(int index)
    {
        var (message, _) = _messages[index].Dequeue();
        _bytes[index] -= CostOf(message);
        return message;
    }

    private long LimitOf(SessionMessage message, SendPriority priority) => priority switch
    {
        SendPriority.Own => (long)bytesMax + burstBytesMax,

        // What others wrote leaves room for answers and heads: nobody sends those again by itself.
        SendPriority.Relayed when message.Name == nameof(GossipMessage.Announcement) =>
            bytesMax / 2,
        _ => bytesMax,
    };

    /// <summary>Memory of a message; a small one takes more than its bytes.</summary>
    private static int CostOf(SessionMessage message) => Math.Max(message.Body.Length, 256);
}
