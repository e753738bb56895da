namespace Gossip.Actors.Messaging.Reading.Start;

/// <summary>What a <see cref="StartAt"/> means on this node.</summary>
/// <param name="Offset">The place before the first message to deliver.</param>
/// <param name="Cursor">
/// For a start at a cursor or a time: it may also cover messages after the offset, and messages
/// that the node does not have yet.
/// </param>
internal sealed record ReadStart(MessageOffset Offset, CursorContent.Portable? Cursor = null)
{
    /// <summary>Whether the reader has brought the cursor, possibly from another branch.</summary>
    public bool IsResumed { get; init; }

    /// <summary>
    /// Whether the cursor was completed from the offset. It may then lack deleted entries that the
    /// reader has seen, so only the store can tell how many the reader has missed.
    /// </summary>
    public bool IsFromOffset { get; init; }

    /// <summary>Whether messages of a memory topic may have vanished without a trace.</summary>
    public bool MayHaveMissed { get; init; }

    /// <summary>Messages before the offset that were withdrawn after the reader had them.</summary>
    public MessageFrontier Withdrawn { get; init; } = MessageFrontier.Empty;

    /// <summary>Counts the first messages of an entry that a frontier covers.</summary>
    public static int CountCovered(MessageFrontier seen, LogKey log, Entry entry)
    {
        var index = 0;
        while (index < entry.PayloadCount && seen.Contains(log, new(entry.Header.Seq, index)))
        {
            index++;
        }

        return index;
    }
}
