using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>Makes messages from the deliveries of a consumer group. Not thread-safe.</summary>
internal sealed class DeliveryReader<T>(TopicName topic, MessageReader<T> reader)
    where T : notnull
{
    private DeliveredEntry? _entry;

    /// <summary>Returns null for a registered type that is not selected.</summary>
    /// <exception cref="UnreadableMessageException">The message cannot be read.</exception>
    public Message<T>? Read(GroupDelivery delivery)
    {
        var entry = delivery.Entry;
        if (_entry?.Position != entry.Position)
        {
            // The entry is decoded once, not once for each of its buckets.
            _entry = new(entry.Position, entry.Entry) { IsLate = entry.IsLate };
            reader.Open(topic, _entry, entry.Payloads);
        }

        var message = reader.Read(topic, _entry, delivery.Index, out var error);
        return error is null ? message : throw error;
    }
}
