namespace Gossip.Actors;

/// <summary>
/// What a cursor or another <see cref="StartAt"/> means on this node. With it, one reader can serve
/// many consumers that each have their own cursor. Thread-safe.
/// </summary>
public sealed class ResolvedStart
{
    private readonly IncomingPipeline _incoming;
    private readonly TopicRef _topic;
    private readonly TopicFrontiers _frontiers;

    internal ResolvedStart(IncomingPipeline incoming, TopicRef topic, ReadStart start)
    {
        _incoming = incoming;
        _topic = topic;
        _frontiers = incoming.FrontiersOf(topic.Id);
        Start = start;
    }

    /// <summary>All messages before this position are covered. Some later ones may be.</summary>
    public MessagePosition Position => new(Start.Offset.Position + 1, Start.Offset.Messages);

    /// <summary>Reads all messages from <see cref="Position"/> on, covered or not.</summary>
    public StartAt FromPosition => new StartAt.AtOffset(Start.Offset);

    internal ReadStart Start { get; }

    internal MessageFrontier Missing => _frontiers.Missing;

    /// <summary>Returns whether a reader with this start would leave a message out.</summary>
    /// <param name="message">
    /// A message that this node has read from the same topic. If the start is a cursor, it can also
    /// be a copy that has a <see cref="Message{T}.Slot"/> and no position.
    /// </param>
    public bool Covers<T>(Message<T> message)
        where T : notnull
    {
        ArgumentNullException.ThrowIfNull(message);
        var (position, index) = message.Position;
        var isCopy = position == 0 && message.Origin.Dot is not null;
        return (!isCopy && new MessageOffset(position - 1, index).IsBefore(Start.Offset))
            || (Start.Cursor is { } cursor && message.Origin.Dot is { } dot
                && Covers(cursor, message.Origin, dot, index));
    }

    /// <summary>Returns a cursor for this start, which is valid on every node.</summary>
    /// <exception cref="GossipException">topic-unknown, store-…, stopped.</exception>
    public async Task<string> GetCursorAsync(CancellationToken cancellationToken = default)
    {
        var session = await _incoming
            .OpenAsync(_topic.Name, Start, ReadPolicy.Messages, null, cancellationToken)
            .ConfigureAwait(false);
        return session.Cursor;
    }

    /// <summary>
    /// Counts the entries that retention has deleted although the cursor does not cover them. It is
    /// 0 for a start at a position, whose reader gets <see cref="Message{T}.MissedEntries"/>.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<long> CountMissedEntriesAsync(CancellationToken cancellationToken = default)
    {
        var least = Start.MayHaveMissed ? 1 : 0;
        if (Start is not { Cursor: { } cursor, IsFromOffset: false })
        {
            return least;
        }

        var deleted = await _frontiers.DeletedBeyondAsync(cursor.Seen, cancellationToken)
            .ConfigureAwait(false);
        return Math.Max(least, deleted.Except(cursor.Reported).CountEntries());
    }

    /// <summary>An entry that arrived after the start was resolved may be of another branch.
    /// </summary>
    private bool Covers(CursorContent.Portable cursor, MessageOrigin origin, Dot dot, int index)
    {
        var log = _frontiers.Logs.KeyOf(dot.Log);
        var isOfOtherBranch = origin.Entry is { } id
            && cursor.Anchors.TryGetValue(log, out var anchor) && !anchor.IsProven
            && _frontiers.Branches.MayHaveReplaced(
                dot.Log,
                LogAnchor.Of(dot.Seq, origin.Time.ToUnixTimeMilliseconds(), LogAnchor.CheckOf(id)),
                anchor);
        return !isOfOtherBranch && cursor.Seen.Contains(log, new(dot.Seq, index));
    }

    internal ResolvedStart With(ReadStart start) => new(_incoming, _topic, start);

    internal void ThrowIfForeign(ResolvedStart other)
    {
        ArgumentNullException.ThrowIfNull(other);
        if (other._incoming != _incoming || other._topic.Id != _topic.Id)
        {
            throw new ArgumentException(
                "Both starts must belong to the same topic and node.", nameof(other));
        }
    }

    internal async Task<MessageFrontier> FindCoveredAsync(CancellationToken stop)
    {
        var before = await _frontiers.BeforeAsync(Start.Offset, stop).ConfigureAwait(false);
        return before.Union(Start.Cursor?.Seen ?? MessageFrontier.Empty);
    }
}
