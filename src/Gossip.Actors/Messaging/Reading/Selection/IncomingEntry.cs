using System.Collections.Immutable;

namespace Gossip.Actors.Messaging.Reading.Selection;

/// <summary>An entry as one reader sees it, with its payloads decoded once.</summary>
internal sealed record IncomingEntry(
    MessageSelection Selection, DeliveredEntry Delivered, ImmutableArray<Payload> Payloads)
{
    public long Position => Delivered.Position;

    /// <summary>The index of the first message that the reader's start does not cover.</summary>
    public int FirstIndex { get; init; }

    /// <summary>How many of the messages the reader has had; see <see cref="HandledSlots"/>.
    /// </summary>
    public int Handled { get; init; }

    /// <summary>Makes the cursors of the messages, if the reader has cursors.</summary>
    public ReadMark Mark { get; init; }

    /// <summary>The copies of each message, by its index; null if none was found.</summary>
    public ILookup<int, MessageCopy>? Copies { get; init; }

    /// <summary>The withdrawn original of each message, by its index; null if none is a copy.
    /// </summary>
    public IReadOnlyList<WithdrawnOriginal?>? Originals { get; init; }

    /// <summary>Whether the reader's policy selects a message.</summary>
    public bool Includes(int index) => index >= Handled && Selection.Includes(this, index);
}
