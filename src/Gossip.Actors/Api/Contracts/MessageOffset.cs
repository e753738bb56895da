namespace Gossip.Actors.Api.Contracts;

/// <summary>A place between two messages in this node's order of delivery.</summary>
/// <param name="Position">All entries up to this position lie before it.</param>
/// <param name="Messages">So many messages of the entry at the next position do, too.</param>
internal readonly record struct MessageOffset(long Position, int Messages)
{
    /// <summary>The place after a message whose entry has <paramref name="count"/>.</summary>
    public static MessageOffset After(MessagePosition message, int count) =>
        message.Index < count - 1
            ? new(message.Position - 1, message.Index + 1)
            : new(message.Position, 0);

    public bool IsBefore(MessageOffset other) =>
        Position < other.Position || (Position == other.Position && Messages < other.Messages);

    /// <summary>The index of the first message to deliver of an entry after this place.</summary>
    public int FirstIndexAt(long position) => position == Position + 1 ? Messages : 0;
}
