using Gossip.Mqtt.Messages;

namespace Gossip.Mqtt.Sessions;

/// <summary>Finds the place up to which a bridge is known to have the retained messages.</summary>
/// <remarks>
/// Nothing acknowledges a message with QoS 0. However, Mosquitto disconnects when it has received
/// nothing for twice its keep-alive, so a packet that it sends even later serves as a receipt.
/// </remarks>
internal sealed class BridgeProgress(TimeSpan keepAlive)
{
    /// <summary>Without it, the bridge counts as having received nothing.</summary>
    public static readonly RecordSection Section = new(
        30, Write,
        (reader, record) => record with { BridgeCursor = RecordFields.ReadText(reader) });

    private const int KeepAlivesUntilReceipt = 3;

    /// <summary>From when on a packet confirms all that has been sent so far.</summary>
    private TimeSpan _receiptFrom = TimeSpan.MinValue;

    private (TopicPlace Place, TimeSpan ReceiptFrom)? _waiting;

    /// <summary>Null until this connection has confirmed a place.</summary>
    public TopicPlace? Received { get; private set; }

    public void NoteSentWithQos0(TimeSpan now) => _receiptFrom = keepAlive > TimeSpan.Zero
        ? now + (keepAlive * KeepAlivesUntilReceipt)
        : TimeSpan.MaxValue;

    /// <param name="sent">The place before which nothing is unsent or unacknowledged.</param>
    /// <param name="heardAt">When the last packet of the bridge arrived.</param>
    public void Advance(TopicPlace? sent, TimeSpan heardAt)
    {
        if (_waiting is var (place, receiptFrom) && receiptFrom <= heardAt)
        {
            (Received, _waiting) = (place, null);
        }

        if (sent is not null && _receiptFrom <= heardAt)
        {
            Received = sent;
        }
        else if (sent is not null)
        {
            _waiting ??= (sent, _receiptFrom);
        }
    }

    private static void Write(BinaryWriter writer, SessionRecord record)
    {
        if (record.BridgeCursor is { } cursor)
        {
            writer.Write(cursor);
        }
    }
}
