using Gossip.Mqtt.Messages;

namespace Gossip.Mqtt.Sessions;

/// <summary>Messages that wait in memory for one client. The store holds all further ones.
/// </summary>
internal sealed class MessageQueue
{
    /// <summary>Holds a burst of two full entries.</summary>
    public const int CountMax = 8192;

    /// <summary>Bounds what a client costs that does not read.</summary>
    public const int BytesMax = 4 << 20;

    private const int IdleCapacityMax = 512;

    private readonly Queue<PlacedMessage> _messages = new();

    public PlacedMessage? First => _messages.TryPeek(out var first) ? first : null;

    public IEnumerable<PlacedMessage> Messages => _messages;

    public int Bytes { get; private set; }

    public bool IsFull => _messages.Count >= CountMax || Bytes >= BytesMax;

    public bool IsLow => _messages.Count <= CountMax / 4 && Bytes <= BytesMax / 4;

    public void Enqueue(PlacedMessage message)
    {
        _messages.Enqueue(message);
        Bytes += message.Size;
    }

    public PlacedMessage? Dequeue()
    {
        if (_messages.TryDequeue(out var message))
        {
            Bytes -= message.Size;
        }
        else if (_messages.Capacity > IdleCapacityMax)
        {
            _messages.TrimExcess(IdleCapacityMax);
        }

        return message;
    }
}
