using System.Diagnostics.CodeAnalysis;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Remoting;

/// <summary>
/// Messages that wait for the peer's window: control first, then own and relayed ones in turn, as a
/// busy publisher must still answer pulls. Each priority is bounded in bytes, so a slow peer costs
/// no more memory and delays no other. Not thread-safe, except <see cref="MostBytes"/>.
/// </summary>
/// <param name="bytesMax">Limit of each priority.</param>
/// <param name="burstBytesMax">
/// Most bytes of own entries beyond that, which a peer earns by taking as many. A dropped push
/// leaves a gap that holds up all later entries until it is pulled, so a fast peer is waited for.
/// On a slow line a long queue would only bring what the peer has pulled meanwhile.
/// </param>
internal sealed class SendQueue(int bytesMax, int burstBytesMax = 0)
{
    /// <summary>Fades more slowly than a busy peer pauses: for up to a second.</summary>
    private readonly DecayingScore _taken = new(halfLife: TimeSpan.FromSeconds(2));

    private readonly Queue<SessionMessage>[] _messages = [new(), new(), new()];
    private readonly long[] _bytes = new long[3];
    private long _burstBytes;
    private bool _isRelayedNext;

    /// <summary>Bytes in the fullest priority, up to the limit that each has.</summary>
    public long MostBytes => Math.Min(_bytes.Max(), bytesMax);

    public bool IsEmpty => _messages.All(queue => queue.Count == 0);

    /// <summary>Adds a message; false when its priority is full. One message always fits.</summary>
    public bool TryAdd(SessionMessage message, SendPriority priority)
    {
        var index = (int)priority;
        var cost = CostOf(message);
        if (_bytes[index] > 0 && _bytes[index] + cost > LimitOf(message, priority))
        {
            return false;
        }

        _messages[index].Enqueue(message);
        _bytes[index] += cost;
        return true;
    }

    /// <summary>Notes that the peer has stored or refused so many bytes.</summary>
    public void NoteTaken(long bytes, TimeSpan now)
    {
        _taken.Add(bytes, burstBytesMax, now);
        _burstBytes = (long)_taken.At(now);
    }

    /// <summary>Takes the next message, or only a control message, by priority.</summary>
    public bool TryTake(bool onlyControl, [NotNullWhen(true)] out SessionMessage? message)
    {
        ReadOnlySpan<SendPriority> order = onlyControl ? [SendPriority.Control]
            : _isRelayedNext ? [SendPriority.Control, SendPriority.Relayed, SendPriority.Own]
            : [SendPriority.Control, SendPriority.Own, SendPriority.Relayed];
        foreach (var priority in order)
        {
            if (_messages[(int)priority].TryDequeue(out message))
            {
                _bytes[(int)priority] -= CostOf(message);
                _isRelayedNext = priority == SendPriority.Control
                    ? _isRelayedNext
                    : priority == SendPriority.Own;
                return true;
            }
        }

        message = null;
        return false;
    }

    private long LimitOf(SessionMessage message, SendPriority priority) => priority switch
    {
        SendPriority.Own => bytesMax + _burstBytes,

        // What others wrote leaves room for answers and heads: nobody sends those again by itself.
        SendPriority.Relayed when message.Name == nameof(GossipMessage.Announcement) =>
            bytesMax / 2,
        _ => bytesMax,
    };

    /// <summary>Memory of a message; a small one takes more than its bytes.</summary>
    private static int CostOf(SessionMessage message) => Math.Max(message.Body.Length, 256);
}
