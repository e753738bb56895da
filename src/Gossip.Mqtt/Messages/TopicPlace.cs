using Gossip.Actors;

namespace Gossip.Mqtt.Messages;

/// <summary>
/// A place between two messages in this node's order. Its cursor is valid on every node, and is
/// computed only if a session is saved at this place.
/// </summary>
internal sealed class TopicPlace
{
    private readonly string? _cursor;

    /// <summary>Creates the place after a message.</summary>
    public TopicPlace(Message<byte[]> last)
    {
        Last = last;
        Next = last.Position with { Index = last.Position.Index + 1 };
    }

    public TopicPlace(MessagePosition next, string cursor)
    {
        Next = next;
        _cursor = cursor;
    }

    public static TopicPlace Beginning { get; } = new(default, "");

    public MessagePosition Next { get; }

    public Message<byte[]>? Last { get; private init; }

    public string Cursor => _cursor ?? Last!.Cursor;

    /// <summary>
    /// Set if the cursor comes from a session's record. It may then also cover later messages,
    /// because another node has another order.
    /// </summary>
    public ResolvedStart? Stored { get; init; }

    /// <summary>Set for the start of a session that has an offline queue.</summary>
    public Shortcut? Shortcut { get; init; }

    /// <summary>Whether it follows a copy from an offline queue, which has no position.</summary>
    public bool IsOfCopy => Next is { Position: 0, Index: > 0 };

    /// <summary>Whether its cursor is known to cover only what this node has read.</summary>
    public bool IsOfOwnReading => Last is not null && !IsOfCopy;

    public static TopicPlace Earlier(TopicPlace first, TopicPlace? second) =>
        second is not null && first.IsAfter(second) ? second : first;

    public static TopicPlace Later(TopicPlace first, TopicPlace second) =>
        second.IsAfter(first) ? second : first;

    /// <summary>
    /// Returns the place after the next copy from an offline queue. The topic's positions begin at
    /// 1, so copies take the places of position 0, which precede all that the node holds.
    /// </summary>
    public TopicPlace AfterCopy(Message<byte[]> copy) =>
        new(new(0, Next.Index + 1), copy.Cursor) { Last = copy };

    public bool IsAfter(TopicPlace other) => IsAfter(other.Next);

    public bool IsAfter(MessagePosition other) => Next.Position > other.Position
        || (Next.Position == other.Position && Next.Index > other.Index);
}
