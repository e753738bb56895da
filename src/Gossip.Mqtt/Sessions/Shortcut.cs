using Gossip.Mqtt.Messages;

namespace Gossip.Mqtt.Sessions;

/// <summary>The messages of an offline queue, which take a session past a part of the topic.
/// </summary>
internal sealed class Shortcut(List<PlacedMessage> copies, Bookmark end)
{
    /// <summary>It is nearly always empty, because the end covers the copies.</summary>
    private readonly HashSet<string> _uncoveredIds =
    [
        .. from copy in copies
           where end.Stored?.Covers(copy.After.Last!) != true
           select copy.After.Last!.Id,
    ];

    private List<PlacedMessage>? _copies = copies;

    /// <summary>Where the session continues after the copies.</summary>
    public Bookmark End => end;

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
