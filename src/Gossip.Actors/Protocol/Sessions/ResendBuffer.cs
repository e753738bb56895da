namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// Numbers the direct messages for one peer, and keeps each until the peer has acknowledged it, so
/// that it can be sent again after a reconnect.
/// </summary>
/// <param name="first">The number of the first message.</param>
internal sealed class ResendBuffer(long first)
{
    /// <summary>Small enough to hardly delay other frames. A larger message is sent alone.
    /// </summary>
    private const int BatchBytesMax = 32 * 1024;

    private Queue<Item> _sent = [];
    private Queue<Item> _unsent = [];
    private long _oldest = first;

    public long Bytes { get; private set; }

    public int Count => _sent.Count + _unsent.Count;

    public bool HasUnsent => _unsent.Count > 0;

    private Queue<Item> QueueOfOldest => _sent.Count > 0 ? _sent : _unsent;

    /// <param name="message">A payload list with one message.</param>
    /// <param name="now">The monotonic time.</param>
    public void Add(byte[] message, TimeSpan now)
    {
        _unsent.Enqueue(new(message, now));
        Bytes += message.Length;
    }

    /// <summary>Marks the next messages as sent, and returns them as one payload list.</summary>
    public (long First, ReadOnlyMemory<byte> List) NextBatch()
    {
        var number = _oldest + _sent.Count;
        var list = new byte[MeasureNextBatch()];
        for (var written = 0; written < list.Length;)
        {
            var item = _unsent.Dequeue();
            _sent.Enqueue(item);
            item.Message.CopyTo(list, written);
            written += item.Message.Length;
        }

        return (number, list);
    }

    public void MarkAllUnsent() => (_sent, _unsent) = ([], new(_sent.Concat(_unsent)));

    public void Acknowledge(long last)
    {
        while (Count > 0 && _oldest <= last)
        {
            RemoveOldest();
        }
    }

    /// <summary>Removes the oldest messages, but never the newest. Returns how many were unsent.
    /// </summary>
    public int ShrinkTo(long bytesMax)
    {
        var unsent = _unsent.Count;
        while (Bytes > bytesMax && Count > 1)
        {
            RemoveOldest();
        }

        return unsent - _unsent.Count;
    }

    public void RemoveOlderThan(TimeSpan time)
    {
        while (Count > 0 && QueueOfOldest.Peek().AddedAt < time)
        {
            RemoveOldest();
        }
    }

    private int MeasureNextBatch()
    {
        var bytes = 0;
        foreach (var (message, _) in _unsent)
        {
            if (bytes > 0 && bytes + message.Length > BatchBytesMax)
            {
                break;
            }

            bytes += message.Length;
        }

        return bytes;
    }

    private void RemoveOldest()
    {
        Bytes -= QueueOfOldest.Dequeue().Message.Length;
        _oldest++;
        Invariant.Holds(Count > 0 || Bytes == 0, "an empty buffer holds no bytes");
    }

    private readonly record struct Item(byte[] Message, TimeSpan AddedAt);
}
