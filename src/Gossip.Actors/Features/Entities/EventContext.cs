using Gossip.Actors.Features.Entities.History;

namespace Gossip.Actors.Entities;

/// <summary>
/// What an entity may know of an event beside its content. It is the same on every node: there is
/// no "is this mine" and no "is this a replay", because a state that used them would differ.
/// </summary>
public sealed class EventContext
{
    private readonly PlacedChange _placed;
    private readonly EventId _id;

    internal EventContext(PlacedChange placed, int index, bool isConcurrent)
    {
        _placed = placed;
        IsConcurrent = isConcurrent;
        var change = placed.Change;
        _id = new(change.Log, change.Seq, change.Payload, index);
    }

    public EventId Id => Use(_id);

    /// <summary>
    /// The node that wrote the event, proven by its signature. If <c>Apply</c> reads it, equal
    /// events of two nodes are different commands, even with one command id.
    /// </summary>
    public Did Author
    {
        get
        {
            WasAuthorUsed = true;
            return RecordedAuthor;
        }
    }

    /// <summary>
    /// The writer's clock, or the time of the newest event that it had applied if that is later.
    /// </summary>
    public DateTimeOffset Time => DateTimeOffset.FromUnixTimeMilliseconds(
        Math.Min(ProtocolLimits.TimeMax, Use(_placed.Place.Milliseconds)));

    /// <summary>
    /// Whether an event that stands earlier in the order was unknown to this event's writer. Of two
    /// concurrent events the second is marked.
    /// </summary>
    public bool IsConcurrent { get; }

    /// <summary>The author, for data types that record it but decide nothing by it.</summary>
    internal Did RecordedAuthor => _placed.Change.Author;

    internal bool WasAuthorUsed { get; private set; }

    /// <summary>Whether id or time were read, which an event has only once it is signed.</summary>
    internal bool WasPlaceUsed { get; private set; }

    /// <summary>Whether the writer of this event had applied that event when it decided.</summary>
    public bool Saw(EventId other) => other.Log == _id.Log
        ? other.CompareTo(_id) < 0
        : _placed.SeenOf(other.Log) >= other.Seq;

    private T Use<T>(T value)
    {
        WasPlaceUsed = true;
        return value;
    }
}
