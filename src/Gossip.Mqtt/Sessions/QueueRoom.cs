namespace Gossip.Mqtt.Sessions;

/// <summary>
/// Divides the room for offline queues. The queues of one authenticated name may use as much as
/// remains free, so they never get more than half. Its long queues stop at a third, which leaves
/// room for its clients that wait for only a few commands.
/// </summary>
/// <param name="queueBytesMax">The limit for one queue.</param>
/// <param name="bytesMax">The limit for all queues.</param>
internal sealed class QueueRoom(int queueBytesMax, long bytesMax)
{
    /// <summary>By default, 10,000 queues of this size stay within a third of the room.</summary>
    private const int ShortQueueBytes = 2048;

    private readonly Dictionary<string, long> _bytesByName = [];
    private long _bytes;

    public bool Admits(string name, OfflineQueue queue, int messageBytes)
    {
        var queueBytes = queue.Bytes + messageBytes;
        var used = _bytesByName.GetValueOrDefault(name) + messageBytes;
        var free = bytesMax - _bytes - messageBytes;
        return queueBytes <= queueBytesMax
            && used <= (queueBytes <= ShortQueueBytes ? free : free / 2);
    }

    public void Charge(string name, int bytes)
    {
        _bytes += bytes;
        _bytesByName[name] = _bytesByName.GetValueOrDefault(name) + bytes;
    }
}
