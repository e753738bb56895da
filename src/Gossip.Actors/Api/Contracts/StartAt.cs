using System.Runtime.CompilerServices;

namespace Gossip.Actors;

/// <summary>Where a reader starts in a topic.</summary>
public abstract record StartAt
{
    private protected StartAt()
    {
    }

    /// <summary>Starts with the oldest message that the node holds.</summary>
    public static StartAt Beginning { get; } = new Oldest();

    /// <summary>Starts with the next message that arrives after the first read begins.</summary>
    public static StartAt Now { get; } = new Next();

    /// <summary>Whether the application saves how far it has read, also in its first run.</summary>
    internal bool IsSaved => this is AfterCursor or AfterPosition or Oldest { AwaitsCursor: true };

    /// <summary>Starts after a message. A position is valid on one node only.</summary>
    [OverloadResolutionPriority(1)]
    public static StartAt After(MessagePosition position) => new AfterPosition(position);

    /// <summary>
    /// Reads exactly the messages that a cursor does not cover. A cursor is valid on every node.
    /// </summary>
    /// <param name="cursor">
    /// A <see cref="Message{T}.Cursor"/> of the same topic. Null or empty starts at the beginning.
    /// </param>
    public static StartAt After(string? cursor) =>
        string.IsNullOrEmpty(cursor) ? new Oldest(AwaitsCursor: true) : new AfterCursor(cursor);

    /// <summary>
    /// Starts with each author's first message that has this <see cref="Message{T}.Time"/> or a
    /// later one. Messages that reach the node after reading begins are read whatever their time.
    /// </summary>
    public static StartAt Time(DateTimeOffset time) => new AtTime(time);

    /// <summary>
    /// Starts so many messages before the end of the topic. All messages count, also those that the
    /// reader does not select.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The count is negative.</exception>
    public static StartAt Last(int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        return new BeforeEnd(count);
    }

    internal sealed record Oldest(bool AwaitsCursor = false) : StartAt;

    internal sealed record Next : StartAt;

    internal sealed record AfterPosition(MessagePosition Position) : StartAt;

    internal sealed record AfterCursor(string Cursor) : StartAt;

    internal sealed record AfterMessages(MessageFrontier Seen) : StartAt;

    internal sealed record AtTime(DateTimeOffset Since) : StartAt;

    internal sealed record BeforeEnd(int Messages) : StartAt;

    internal sealed record AtOffset(MessageOffset Offset) : StartAt;
}
