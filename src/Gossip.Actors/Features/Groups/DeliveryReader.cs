using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>Makes messages from the deliveries of a consumer group. Not thread-safe.</summary>
internal sealed class DeliveryReader<T>(TopicName topic, MessageReader<T> reader)
    where T : notnull
{
    private DeliveredEntry? _entry;

    /// <summary>Returns null without an error for a registered type that is not selected.</summary>
    public Message<T>? Read(GroupDelivery delivery, out UnreadableMessageException? error)
    {
        var entry = delivery.Entry;
        if (_entry?.Position != entry.Position)
        {
            // The entry is decoded once, not once for each of its buckets.
            _entry = new(entry.Position, entry.Entry) { IsLate = entry.IsLate };
            reader.Open(topic, _entry, entry.Payloads);
        }

        return reader.Read(topic, _entry, delivery.Index, out error, delivery.Attempt);
    }
}
