using Gossip.Mqtt.Messages;

namespace Gossip.Mqtt.Sessions;

/// <summary>An offline queue that takes a resumed session past a part of the topic.</summary>
internal sealed class Shortcut(OfflineQueue queue, Bookmark end)
{
    private readonly HashSet<string> _ids = [];

    /// <summary>Where the session continues after the queue.</summary>
    public Bookmark End => end;

    /// <summary>Returns the queue's messages, each with a place that follows the start.</summary>
    public List<PlacedMessage> PlaceAfter(Bookmark start)
    {
        List<PlacedMessage> messages = [];
        _ids.Clear();
        foreach (var copy in queue.Messages)
        {
            var message = copy.PlaceAfter(messages.Count == 0 ? start : messages[^1].After);
            if (_ids.Add(message.After.Last!.Id))
            {
                messages.Add(message);
            }
        }

        return messages;
    }

    /// <summary>
    /// Whether the queue has dealt with a message that follows its end in this node's order. That
    /// is possible if another node has built it.
    /// </summary>
    public bool Covers(PlacedMessage message) =>
        end.Stored?.Covers(message.After.Last!) == true
        || (_ids.Count > 0 && _ids.Contains(message.After.Last!.Id));
}
