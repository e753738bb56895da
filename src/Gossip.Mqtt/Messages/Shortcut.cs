using Gossip.Actors;

namespace Gossip.Mqtt.Messages;

/// <summary>The messages of an offline queue, which take a session past a part of the topic.
/// </summary>
internal sealed class Shortcut(List<PlacedMessage> copies, TopicPlace end)
{
    /// <summary>It is nearly always empty, because the end covers the copies.</summary>
    private readonly HashSet<string> _uncoveredIds =
    [
        .. from copy in copies
           where end.Stored?.Covers(copy.After.Last!) != true
           select copy.After.Last!.Id,
    ];

    /// <summary>The places of the copies of retained messages, by their slots.</summary>
    private readonly Dictionary<string, MessagePosition> _retained = copies
        .Where(copy => copy.Content.IsRetained)
        .DistinctBy(copy => copy.After.Last!.Slot)
        .ToDictionary(copy => copy.After.Last!.Slot, copy => copy.After.Next);

    private List<PlacedMessage>? _copies = copies;

    /// <summary>Where the session continues after the copies.</summary>
    public TopicPlace End => end;

    /// <summary>Returns the copy of a message, or null. Call it before the copies are removed.
    /// </summary>
    public Publication? FindCopy(string id) =>
        _copies?.Find(copy => copy.After.Last!.Id == id)?.Content;

    /// <summary>Whether a retained message will not be sent after a place.</summary>
    public bool OmitsAfter(TopicPlace place, Message<byte[]> write) =>
        _retained.TryGetValue(write.Slot, out var copy)
            ? place.IsAfter(copy)
            : end.Stored?.Covers(write) == true;

    /// <summary>Returns the copies only once, so that they do not stay in memory.</summary>
    public List<PlacedMessage>? RemoveCopies()
    {
        var removed = _copies;
        _copies = null;
        return removed;
    }

    /// <summary>
    /// Whether the queue has dealt with a message that follows its end in this node's order. That
    /// is possible if another node has built it.
    /// </summary>
    public bool Covers(PlacedMessage message) =>
        end.Stored?.Covers(message.After.Last!) == true
        || (_uncoveredIds.Count > 0 && _uncoveredIds.Contains(message.After.Last!.Id));
}
